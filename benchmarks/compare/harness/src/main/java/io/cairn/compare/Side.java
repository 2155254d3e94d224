package io.cairn.compare;

import io.cairn.compare.servers.CairnStore;
import io.cairn.compare.servers.Installation;
import io.cairn.compare.servers.KvrocksStore;
import io.cairn.compare.servers.Store;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A cluster that takes turns with others.
 *
 * @param name as on the command line
 * @param label its name in the samples
 * @param folder the name of the folder in which it keeps large data
 */
record Side(String name, String label, Store store, String folder) {
  private static final Map<String, String> LABELS =
      Map.of(
          "cairn-lease",
          "Cairn, read lease",
          "cairn-two-shards",
          "Cairn, keys in two shards",
          "cairn-3-shards",
          "Cairn, 3 shards",
          "cairn-24-shards",
          "Cairn, 24 shards",
          "redis",
          "Redis",
          "valkey",
          "Valkey",
          "echo",
          "gRPC echo, stores nothing");
  private static final Pattern SETTING = Pattern.compile(":[^:=]+=(?:\\[[^]]*]|[^:]*)");
  private static final String SETTINGS = "((?:" + SETTING.pattern() + ")*)";
  private static final Pattern BUILD =
      Pattern.compile("(cairn|[^:]*/[^:]*)(?::([1-9]\\d{0,2}))?" + SETTINGS);
  private static final Pattern KVROCKS = Pattern.compile("kvrocks(-blob)?" + SETTINGS);
  private static final Pattern FOLDER = Pattern.compile("(.+)@(\\w[\\w.-]*)");

  /**
   * Parses the name of a store, or {@code BUILD[:SHARDS][:SETTING=VALUE]...}. BUILD is "cairn" or
   * the path of another built checkout. Kvrocks takes settings too. A value with colons or commas
   * stands in square brackets. Each form may end in {@code "@FOLDER"}; without that, sides that
   * differ only in their settings have the same folder.
   */
  static Side parse(String text, List<Store> stores, Options options) {
    Matcher named = FOLDER.matcher(text);
    if (named.matches()) {
      Side side = parse(named.group(1), stores, options);
      return new Side(text, side.label + ", data " + named.group(2), side.store, named.group(2));
    }
    String folder =
        SETTING.matcher(text).replaceAll("").replaceAll("\\W+", "-").replaceAll("^-", "");
    Matcher kvrocks = KVROCKS.matcher(text);
    if (kvrocks.matches()) {
      boolean blobs = kvrocks.group(1) != null;
      return new Side(
          text,
          (blobs ? "Kvrocks, blob files" : "Kvrocks") + kvrocks.group(2).replace(":", ", "),
          new KvrocksStore(stores.get(0).installation(), blobs, settings(kvrocks.group(2))),
          folder);
    }
    Matcher parts = BUILD.matcher(text);
    if (!parts.matches()) {
      return stores.stream()
          .filter(store -> store.name().equals(text))
          .map(store -> new Side(text, LABELS.getOrDefault(text, text), store, folder))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException("there is no side \"" + text + "\""));
    }
    Installation build = stores.get(0).installation();
    List<String> label = new ArrayList<>(List.of("Cairn"));
    if (!parts.group(1).equals("cairn")) {
      Path other = Path.of(parts.group(1), "server/cli/target/cairn").toAbsolutePath();
      if (!Files.isDirectory(other)) {
        throw new IllegalArgumentException(other + " is missing; build that checkout first");
      }
      build = new Installation(build.home(), other, build.temporary());
      label.add(parts.group(1));
    }
    int shards = parts.group(2) == null ? 1 : Integer.parseInt(parts.group(2));
    if (shards > 1) {
      label.add(shards + " shards");
    }
    List<String> settings = settings(parts.group(3));
    label.addAll(settings);
    return new Side(
        text,
        String.join(", ", label),
        new CairnStore(build, false, 0, options.splitKeys(shards), settings),
        folder);
  }

  private static List<String> settings(String text) {
    return SETTING
        .matcher(text)
        .results()
        .map(one -> one.group().substring(1).replaceFirst("^([^=]+)=\\[(.*)]$", "$1=$2"))
        .toList();
  }

  boolean isThisBuild() {
    return name.matches("cairn[^/:]*(:.*)?");
  }
}
