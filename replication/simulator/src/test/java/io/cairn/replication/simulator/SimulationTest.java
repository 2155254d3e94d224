package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Simulates the product under faults. {@code -Dcairn.seeds=N} runs another number of seeds, and
 * {@code -Dcairn.seed=S} a single one with its transcript.
 */
@Execution(ExecutionMode.CONCURRENT)
class SimulationTest {
  private static final int SEEDS = Integer.getInteger("cairn.seeds", 2_000);

  @Test
  void nothingIsLostOrDoneTwiceInTheFixedBatch() {
    Totals totals = new Totals();
    LongStream.rangeClosed(1, SEEDS)
        .parallel()
        .mapToObj(SimulationTest::run)
        .toList()
        .forEach(totals::add);
    System.out.println(SEEDS + " seeds: " + totals);
    totals.requireThatMuchHappened(SEEDS);
  }

  @Test
  void nothingIsLostOrDoneTwiceInTheSeedOfThisCommit() throws IOException {
    long seed = CommitSeed.get();
    for (long i = 0; i < 100; i++) {
      run(seed + i);
    }
  }

  @Test
  void theSameSeedPrintsTheSameTranscript() {
    LongFunction<String> transcript =
        seed -> {
          Transcript whole = Transcript.whole();
          new Simulation(seed, new Parts(), whole).run();
          return whole.text();
        };
    for (long seed = 1; seed <= 10; seed++) {
      assertThat(transcript.apply(seed)).isEqualTo(transcript.apply(seed));
    }
    assertThat(transcript.apply(1)).isNotEqualTo(transcript.apply(2));
  }

  @Test
  @EnabledIfSystemProperty(named = "cairn.seed", matches = "-?[0-9]+")
  void oneSeed() {
    Transcript whole = Transcript.whole();
    try {
      new Simulation(Long.getLong("cairn.seed", 0), new Parts(), whole).run();
    } finally {
      System.out.println(whole.text());
    }
  }

  private static Summary run(long seed) {
    try {
      return new Simulation(seed, new Parts(), Transcript.none()).run();
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError(
          "seed "
              + seed
              + ": "
              + (failure instanceof Failure ? failure.getMessage() : failure)
              + "\nRepeat it, and see all its events, with\n"
              + "./mvnw -q -pl replication/simulator -am test -Dtest=SimulationTest#oneSeed"
              + " -Dsurefire.failIfNoSpecifiedTests=false -Dcairn.seed="
              + seed,
          failure);
    }
  }
}
