package io.cairn.replication.simulator.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.simulator.Transcript;
import io.cairn.replication.simulator.elastic.ElasticSimulation.Event;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Simulates clusters whose shards are divided, moved and merged. {@code -Dcairn.seeds=N} runs a
 * tenth of that number of seeds, and {@code -Dcairn.seed=S} a single one with its transcript.
 */
@Execution(ExecutionMode.CONCURRENT)
class ElasticSimulationTest {
  private static final int SEEDS = Integer.getInteger("cairn.seeds", 2_000) / 10;

  @Test
  void everyKeyStaysInItsPlace() {
    Map<Event, Integer> totals = new ConcurrentSkipListMap<>();
    LongStream.rangeClosed(1, SEEDS)
        .parallel()
        .forEach(
            seed ->
                run(seed, Transcript.none())
                    .forEach((event, count) -> totals.merge(event, count, Integer::sum)));
    System.out.println(SEEDS + " seeds: " + totals);
    for (Event event : Event.values()) {
      assertThat(totals.get(event)).as(event.name()).isGreaterThan(SEEDS / 4);
    }
  }

  /**
   * With these seeds a node deletes a shard, restarts, and receives older metadata that still
   * assigns the shard to it.
   */
  @Test
  void oldMetadataAboutADeletedShardDoesNoHarm() {
    for (long seed : new long[] {419, 1_657, 3_416}) {
      assertThat(transcript(seed)).contains("hears of a shard that it has deleted");
    }
  }

  @Test
  void theSameSeedPrintsTheSameTranscript() {
    assertThat(transcript(1)).isEqualTo(transcript(1)).isNotEqualTo(transcript(2));
  }

  private static String transcript(long seed) {
    Transcript whole = Transcript.whole();
    run(seed, whole);
    return whole.text();
  }

  @Test
  @EnabledIfSystemProperty(named = "cairn.seed", matches = "-?[0-9]+")
  void oneSeed() {
    Transcript whole = Transcript.whole();
    try {
      run(Long.getLong("cairn.seed", 0), whole);
    } finally {
      System.out.println(whole.text());
    }
  }

  private static Map<Event, Integer> run(long seed, Transcript transcript) {
    try {
      return new ElasticSimulation(seed, new ElasticParts(), transcript).run();
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError(
          "seed "
              + seed
              + ": "
              + failure
              + "\nRepeat it, and see its events, with\n"
              + "./mvnw -q -pl replication/simulator -am test -Dtest=ElasticSimulationTest#oneSeed"
              + " -Dsurefire.failIfNoSpecifiedTests=false -Dcairn.seed="
              + seed,
          failure);
    }
  }
}
