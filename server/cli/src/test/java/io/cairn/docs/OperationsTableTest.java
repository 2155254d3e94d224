package io.cairn.docs;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.ScanOptions;
import io.cairn.client.TextTransaction;
import io.cairn.client.Transaction;
import io.cairn.client.Tuple;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares the manual's table of operations with the clients' real interfaces, in both directions.
 * A name has the form {@code Client.scan}, or {@code Client.scan(limit)} for an option.
 */
class OperationsTableTest {

  private static final String METHOD = "(Client|Transaction)\\.\\w+";

  @Test
  void java() throws IOException {
    Set<String> names = new HashSet<>();
    addMethods("Client", List.of(DistributedKVStore.class, CairnClient.class), names);
    addMethods("Transaction", List.of(TextTransaction.class, Transaction.class), names);
    addMethods("ScanOptions", List.of(ScanOptions.class), names);
    addMethods("Tuple", List.of(Tuple.class), names);
    assertColumn(1, names);
  }

  private static void addMethods(String owner, List<Class<?>> types, Set<String> names) {
    types.stream()
        .flatMap(type -> Stream.of(type.getDeclaredMethods()))
        .filter(method -> Modifier.isPublic(method.getModifiers()))
        .forEach(method -> names.add(owner + "." + method.getName()));
  }

  @Test
  void python() throws IOException {
    String text = interfaceOf("python");
    Set<String> names = new HashSet<>();
    found("^([a-z]\\w*)\\(", text).forEach(function -> names.add("Client." + function.group(1)));
    for (MatchResult member : found("^([\\w.]+\\.[a-z]\\w*)(?: option (\\w+))?", text)) {
      names.add(member.group(1) + (member.group(2) == null ? "" : "(" + member.group(2) + ")"));
    }
    assertColumn(2, names);

    assertThat(found("^aio\\.(" + METHOD + "( option \\w+)?)", text))
        .map(member -> member.group(1))
        .filteredOn(name -> !name.contains("._"))
        .as("asyncio")
        .hasSameElementsAs(
            found("^" + METHOD + "( option \\w+)?", text).stream()
                .map(MatchResult::group)
                .filter(name -> !name.contains("._"))
                .toList());
  }

  @Test
  void nodeJs() throws IOException {
    String text = interfaceOf("node");
    Set<String> names = new HashSet<>();
    found("^function (\\w+)", text).forEach(function -> names.add("Client." + function.group(1)));
    for (MatchResult member : found("^(\\w+): (?:get |static )?(\\w+)([(<].*)", text)) {
      String name = member.group(1) + "." + member.group(2);
      names.add(name);
      found("options\\??: (\\w+)", member.group(3)).stream()
          .flatMap(type -> optionsOf(type.group(1), text))
          .forEach(option -> names.add(name + "(" + option + ")"));
    }
    assertColumn(3, names);
  }

  private static Stream<String> optionsOf(String type, String text) {
    return Stream.concat(
        found("^" + type + ": (\\w+)\\??:", text).stream().map(option -> option.group(1)),
        found("^" + type + ": extends (.*)", text).stream()
            .flatMap(parents -> Stream.of(parents.group(1).split(", ")))
            .flatMap(parent -> optionsOf(parent, text)));
  }

  /** A client that gains a method must show it, so no dash can stay after it has become untrue. */
  private static void assertColumn(int column, Set<String> real) throws IOException {
    String table =
        Markdown.read("docs/use/other-languages.md").section("Operations in each client").text();
    Set<String> shown = new HashSet<>();
    for (MatchResult row : found("^\\| (?!operation )(.*) \\|$", table)) {
      List<String> cells = List.of(row.group(1).split(" \\| "));
      String owner = cells.getFirst().startsWith("in a transaction") ? "Transaction." : "Client.";
      assertThat(cells.get(column)).as(cells.getFirst()).matches("–|`.*`");
      for (MatchResult code : found("`([^`]+)`", cells.get(column))) {
        shown.add(code.group(1).contains(".") ? code.group(1) : owner + code.group(1));
      }
    }
    assertThat(shown.stream().filter(name -> !real.contains(name)))
        .as("names in the table that the client lacks")
        .isEmpty();
    Set<String> methods = shown.stream().map(name -> name.replaceAll("\\(.*", "")).collect(toSet());
    assertThat(real.stream().filter(name -> name.matches(METHOD) && !methods.contains(name)))
        .as("methods of the client that the table lacks")
        .isEmpty();
  }

  private static String interfaceOf(String client) throws IOException {
    return Files.readString(Repository.ROOT.resolve("server/clients/" + client + "/interface.txt"));
  }

  private static List<MatchResult> found(String regex, String text) {
    return Pattern.compile(regex, Pattern.MULTILINE).matcher(text).results().toList();
  }
}
