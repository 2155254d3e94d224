package io.cairn.backup.year;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.StoredCut;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The keys that the cluster must have, and the backups that were written. It parses no file. */
final class Model {

  /**
   * A cut, whether or not its command lived to report it.
   *
   * @param time as its machine's clock had it
   * @param files the cut's file and its parts, as they were written
   * @param restoring the prefix whose restore was unfinished; null for none
   */
  record Backup(
      String file,
      Instant time,
      Instant trueTime,
      Map<String, String> data,
      Map<String, ByteString> files,
      @Nullable String restoring) {
    boolean isIntact(Map<String, ByteString> present) {
      return present.entrySet().containsAll(files.entrySet());
    }

    boolean covers(String prefix) {
      return restoring == null || !(restoring.startsWith(prefix) || prefix.startsWith(restoring));
    }

    @Override
    public String toString() {
      return file + " with " + data.size() + " keys";
    }
  }

  /** The options of a restore of the prefix {@code from}, whose keys get the prefix {@code to}. */
  record Order(@Nullable Instant time, String from, String to, boolean replace) {}

  record Unfinished(Order order, Backup backup) {}

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSSX'.cut'", Locale.ROOT);

  final YearClock clock = new YearClock();
  final Map<String, String> data = new TreeMap<>();

  /** In their true order. */
  final List<Backup> backups = new ArrayList<>();

  final List<String> transcript = new ArrayList<>();
  @Nullable Unfinished unfinished;

  private final Map<String, ByteString> parts = new HashMap<>();

  void onStored(String name, byte[] content) {
    if (name.endsWith(".part")) {
      parts.put(name, ByteString.copyFrom(content));
    } else if (name.endsWith(".cut")) {
      int slash = name.indexOf('/');
      int dash = name.lastIndexOf('-');
      Map<String, ByteString> files = new HashMap<>(Map.of(name, ByteString.copyFrom(content)));
      for (int i = Integer.parseInt(name.substring(slash + 1, dash)); i > 0; i--) {
        String part = Run.partName(name.substring(0, slash), i);
        files.put(part, Objects.requireNonNull(parts.get(part)));
      }
      Instant time = TIME.parse(name.substring(dash + 1), Instant::from);
      backups.add(
          new Backup(
              name,
              time,
              clock.truth(),
              new TreeMap<>(data),
              files,
              unfinished == null ? null : unfinished.order.to));
    }
  }

  Backup backupOf(StoredCut cut) {
    return backups.stream()
        .filter(backup -> backup.time.toEpochMilli() == cut.timeMillis())
        .findAny()
        .orElseThrow();
  }

  /** Returns the backups that have all their files unchanged, the newest first. */
  List<Backup> intact(Map<String, ByteString> present) {
    return backups.reversed().stream().filter(backup -> backup.isIntact(present)).toList();
  }

  /** True if a cut is there that cannot be restored. */
  boolean hasBrokenCut(Map<String, ByteString> present) {
    return backups.stream()
        .anyMatch(backup -> present.containsKey(backup.file) && !backup.isIntact(present));
  }

  /** Returns the index of the newest intact backup that has keys and no gap; -1 for none. */
  int newestSound(Map<String, ByteString> present) {
    return intact(present).stream()
        .filter(backup -> backup.covers("") && !backup.data.isEmpty())
        .findFirst()
        .map(backups::indexOf)
        .orElse(-1);
  }

  static Map<String, String> under(String prefix, Map<String, String> keys) {
    return Maps.filterKeys(keys, key -> key.startsWith(prefix));
  }
}
