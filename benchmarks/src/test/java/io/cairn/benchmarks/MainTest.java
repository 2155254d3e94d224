package io.cairn.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class MainTest {
  private static List<String> arguments(String line) {
    return Main.commandLine()
        .parseArgs(line.split(" ", -1))
        .subcommand()
        .commandSpec()
        .positionalParameters()
        .stream()
        .map(parameter -> String.valueOf(parameter.<Object>getValue()))
        .toList();
  }

  @Test
  void optionsOfOtherProgramsAndTheSeparatorArePassedOn() {
    assertThat(arguments("jmh -h -p a=1,2 @x")).containsExactly("[-h, -p, a=1,2, @x]");
    assertThat(arguments("ycsb load a --nodes 3")).containsExactly("[load, a, --nodes, 3]");
    assertThat(arguments("report a -- b")).containsExactly("[a, --, b]");
  }

  @Test
  void argumentsMayBeLeftOutFromTheEnd() {
    assertThat(arguments("budgets")).containsExactly("");
    assertThat(arguments("budgets ")).containsExactly("");
    assertThat(arguments("changes 7")).containsExactly("7", "1000");
    assertThat(arguments("shards")).containsExactly("1", "null");
    assertThat(arguments("shards 3 4 24")).containsExactly("3", "[4, 24]");
  }

  @Test
  void wrongArgumentsPrintTheUsage() {
    for (String line :
        List.of("", "shards 2", "shards 1 0", "load 1 x", "backup 1 2", "report a b")) {
      StringWriter errors = new StringWriter();
      assertThat(Main.commandLine().setErr(new PrintWriter(errors)).execute(line.split(" ", -1)))
          .as(line)
          .isEqualTo(2);
      assertThat(errors.toString()).contains("Usage:");
    }
  }
}
