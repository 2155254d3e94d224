package io.cairn.reliability.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A seeded sample of the sweep. For all of it, see server/reliability/run. */
@Tag("cluster")
@Tag("system")
class SweepIT {
  private static final long SEED = 1;

  @TempDir Path directory;

  @Test
  void aNodeComesBackFromAFailedStartOrJournalTurn() throws Exception {
    aNodeComesBack(
        "standalone (FIRST_START|RESTART|JOURNAL_TURN) (NO_SPACE|IO_ERROR|CRASH)", 70, 12);
  }

  @ParameterizedTest
  @Tag("soak")
  @CsvSource({
    "'member (INSTALL NO_SPACE|REPAIR CRASH|KILLED (DELETE|CUT_SHORT))', 50, 5",
    "'standalone (SPLIT NO_SPACE|MERGE CRASH|KILLED (DELETE|FLIP_ANY_BYTE))', 9, 25",
    "'(standalone PASSING .* IO_ERROR_ONCE|(member|all) PASSING COMPACTION IO_ERROR)', 100, 7"
  })
  void aNodeComesBack(String pattern, int stride, int leastCases) throws Exception {
    Sweep sweep = new Sweep(directory, SEED, stride);
    List<String> parts = Sweep.parts().stream().filter(part -> part.matches(pattern)).toList();
    assertThat(sweep.run(parts, 4)).isEmpty();
    assertThat(sweep.passed()).isGreaterThanOrEqualTo(leastCases);
  }
}
