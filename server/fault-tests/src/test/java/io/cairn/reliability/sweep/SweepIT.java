package io.cairn.reliability.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.testdefaults.CommitSeed;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A seeded sample of the sweep. For all of it, see server/fault-tests/run. */
@Tag("cluster")
@Tag("system")
class SweepIT {
  private static final long SEED = 1;

  @TempDir Path directory;

  record Sample(String parts, int stride, int leastCases) {}

  static List<Sample> all() {
    return List.of(
        new Sample(
            "standalone (FIRST_START|RESTART|JOURNAL_TURN) (NO_SPACE|IO_ERROR|CRASH)", 70, 12),
        new Sample("member (INSTALL NO_SPACE|REPAIR CRASH|KILLED (DELETE|CUT_SHORT))", 50, 5),
        new Sample("standalone (SPLIT NO_SPACE|MERGE CRASH|KILLED (DELETE|FLIP_ANY_BYTE))", 9, 25),
        new Sample(
            "(standalone PASSING .* IO_ERROR_ONCE|(member|all) PASSING COMPACTION IO_ERROR)",
            100,
            7));
  }

  static Stream<Sample> ofThisCommit() {
    return CommitSeed.oneIn(all().size(), all());
  }

  @ParameterizedTest
  @Tag("soak")
  @MethodSource("all")
  void soDoesItInEverySample(Sample sample) throws Exception {
    aNodeComesBack(sample);
  }

  @ParameterizedTest
  @MethodSource("ofThisCommit")
  void aNodeComesBack(Sample sample) throws Exception {
    Sweep sweep = new Sweep(directory, SEED, sample.stride);
    List<String> parts = Sweep.parts().stream().filter(part -> part.matches(sample.parts)).toList();
    assertThat(sweep.run(parts, 4)).isEmpty();
    assertThat(sweep.passed()).isGreaterThanOrEqualTo(sample.leastCases);
  }
}
