package io.cairn.compare.interfaces;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.compare.interfaces.Row.Figure;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Turn;
import io.cairn.timing.Turns;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResultsTest {
  @Test
  void theSameCommandKeepsOnlyTheGroupsThatHaveFinished(@TempDir Path folder) throws Exception {
    Results broken = new Results(folder, "run");
    broken.put("java", List.of("| java/get:1 |"), "", List.of("Valkey 9"), true);
    broken.put("node", List.of("| node/get:1 | FAILED |"), "", List.of(), false);

    Results resumed = new Results(folder, "run");
    assertThat(List.of("java", "node", "python"))
        .filteredOn(resumed::hasFinished)
        .containsExactly("java");
    resumed.put("node", List.of("| node/get:1 | 7 |"), "", List.of("Valkey 9"), true);
    assertThat(resumed.write(List.of(), List.of("java", "node", "python")))
        .contains("| java/get:1 |\n| node/get:1 | 7 |")
        .containsOnlyOnce("Valkey 9")
        .doesNotContain("FAILED");
  }

  @Test
  void anotherCommandOrAFinishedRunKeepsNothing(@TempDir Path folder) throws Exception {
    new Results(folder, "run --quick").put("java", List.of(), "", List.of(), true);
    Results full = new Results(folder, "run");
    assertThat(full.hasFinished("java")).isFalse();

    full.put("java", List.of(), "", List.of(), true);
    full.finish();
    assertThat(new Results(folder, "run").hasFinished("java")).isFalse();
  }

  @Test
  void aRateMustReachItsTargetAndACostMustStayBelow() throws Exception {
    Turns halfTheRate =
        new Turns().add("other", () -> turn(2_000)).add("own", () -> turn(1_000)).run(1);
    ShellCall any = new ShellCall(Cluster.VALKEY, true, null);
    Row row = new Row("shell/get", any, any);

    assertThat(Results.line(row.atLeast(0.5), halfTheRate))
        .isEqualTo(
            "| shell/get | 1,000 (1,000-1,000) | 2,000 | valkey-cli | 2,000 (2,000-2,000) | 1,000"
                + " | rate | 0.5 (0.5-0.5) | at least 0.5: met |");
    assertThat(Results.line(row.atLeast(0.6), halfTheRate)).endsWith("at least 0.6: MISSED |");
    assertThat(Results.line(row.atMost(Figure.TIME, 3), halfTheRate))
        .endsWith("| time | 2 (2-2) | at most 3: met |");
    assertThat(Results.line(row.atMost(Figure.CPU, 1.5), halfTheRate))
        .endsWith("| CPU time | 2 (2-2) | at most 1.5: MISSED |");
  }

  private static Turn turn(long calls) {
    long second = 1_000_000_000;
    ProcessorTime.Used busy = new ProcessorTime.Used(second, 0);
    return new Turn(calls, 0, second, busy, busy);
  }
}
