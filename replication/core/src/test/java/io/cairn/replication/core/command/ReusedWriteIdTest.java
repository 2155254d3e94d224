package io.cairn.replication.core.command;

import static io.cairn.replication.core.command.MemoryNode.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.command.Command.Check;
import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.Reply.Problem;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A caller sends two commands with one write id. The keys from "m" on are in shard 1. */
class ReusedWriteIdTest {
  private static final long HOUR = 3_600_000;

  private static final Map<String, Command> COMMANDS =
      Map.of(
          "expire", Command.ofExpiry(Check.present(key("a")), HOUR, false),
          "extend", Command.ofExpiry(Check.present(key("a")), 3 * HOUR, true),
          "persist", Command.ofExpiry(Check.present(key("a")), 0, false),
          "increment", writes(Write.increment(key("a"), 1, 0)),
          "put text", writes(put("a", "text")),
          "delete", writes(Write.delete(key("a"))),
          "put a z", writes(put("a", "text"), put("z", "text")),
          "put b z", writes(put("b", "text"), put("z", "text")),
          "increment a z",
              writes(Write.increment(key("a"), 1, 0), Write.increment(key("z"), 1, 0)));

  private final MemoryNode node = new MemoryNode(List.of("m"));

  private static Write put(String name, String value) {
    return Write.put(key(name), key(value), 0);
  }

  private static Command writes(Write... writes) {
    return new Command(List.of(), List.of(), List.of(writes));
  }

  private Reply run(String name, boolean isFirstAttempt) {
    return node.run(COMMANDS.getOrDefault(name, writes()), new WriteId(7, 1, 0, isFirstAttempt));
  }

  @ParameterizedTest
  @CsvSource({
    "expire,   persist",
    "persist,  expire",
    "persist,  extend",
    "delete,   persist",
    "delete,   increment",
    "put text, increment",
    "put text, expire",
    "put b z,  persist",
    "put a z,  increment a z",
    "put a z,  delete",
  })
  void aCommandThatCannotHaveWrittenTheLoggedResultIsRefused(String first, String second) {
    node.run(writes(Write.put(key("a"), key("5"), 2 * HOUR)), WriteId.NONE);
    Answer original = (Answer) run(first, true);
    assertThat(original.done()).isTrue();

    assertThat(run(second, false)).isEqualTo(Problem.ID_IS_TAKEN);
  }

  @ParameterizedTest
  @CsvSource({"expire", "extend", "persist", "increment", "delete", "put a z", "increment a z"})
  void aRetryGetsTheFirstResultAfterTheKeyHasChanged(String name) {
    node.run(writes(Write.put(key("a"), key("5"), 2 * HOUR)), WriteId.NONE);
    Command command = COMMANDS.getOrDefault(name, writes());
    List<Long> versions = ((Answer) run(name, true)).versions(command);
    node.run(writes(put("a", "changed")), WriteId.NONE);

    Answer retried = (Answer) run(name, false);

    assertThat(retried.repeated()).isTrue();
    assertThat(retried.versions(command)).isNotEmpty().isEqualTo(versions);
  }
}
