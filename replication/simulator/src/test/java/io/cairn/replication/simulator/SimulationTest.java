package io.cairn.replication.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import io.cairn.testdefaults.CommitSeed;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Simulates the product under faults. {@code -Dcairn.seeds=N} runs another number of seeds, {@code
 * -Dcairn.first.seed=S} begins them elsewhere, and {@code -Dcairn.seed=S} runs a single one with
 * its transcript.
 */
@Execution(ExecutionMode.CONCURRENT)
class SimulationTest {
  private static final int SEEDS = Integer.getInteger("cairn.seeds", 2_000);
  private static final long FIRST_SEED = Long.getLong("cairn.first.seed", 1);

  /** The seeds that {@code ./mvnw verify} runs. */
  private static final int SHORT_BATCH = Math.min(300, SEEDS);

  /** Unbiased runs rarely end with a cut-off write whose key has no newer change. */
  private static final Bias CUT_OFF_WRITES =
      Bias.NONE
          .with(Trait.ONE_SHARD, Trait.DEPOSED_LEADERS, Trait.FEW_CLIENTS)
          .without(Trait.ONE_REPLICA, Trait.HOT_KEYS, Trait.TRANSACTIONS, Trait.CONDITIONS);

  @Test
  void everyPromiseHoldsInTheFirstSeeds() {
    runBatch(FIRST_SEED, SHORT_BATCH);
  }

  @Test
  @Tag("slow")
  @Tag("soak")
  void everyPromiseHoldsInTheOtherSeeds() {
    runBatch(FIRST_SEED + SHORT_BATCH, SEEDS - SHORT_BATCH);
  }

  private static void runBatch(long first, int seeds) {
    Map<Event, Long> totals = runAll(LongStream.range(first, first + seeds));
    if (seeds >= 1_000) {
      runAll(LongStream.range(first, first + seeds / 20), CUT_OFF_WRITES)
          .forEach((event, count) -> totals.merge(event, count, Long::sum));
    }
    System.out.println(seeds + " seeds from " + first + ": " + totals);
    assertThat(totals.getOrDefault(Event.UNDECIDED, 0L)).isLessThan(1 + seeds / 100);
    for (Event event : Event.values()) {
      // A few runs have most of the rare events, so a short batch may miss them.
      if (seeds >= 1_000 || fewestPerThousandSeeds(event) > 100) {
        assertThat(totals.getOrDefault(event, 0L))
            .as(event.name())
            .isGreaterThanOrEqualTo((long) seeds * fewestPerThousandSeeds(event) / 1_000);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "OFFERS_PLACED, DEPOSED_LEADERS, FEW_CLIENTS",
    "OFFERS_SUPERSEDED, DEPOSED_LEADERS, FEW_CLIENTS",
    "MERGES, RESHAPING, MERGING",
    "OLD_COPIES, OLD_COPIES, ONE_SHARD",
    "FORCED_LEADERS, FORCED_LEADERS, ONE_SHARD",
    "RETURNED_WRITES, FORCED_LEADERS, ONE_SHARD",
    "UNMOUNTS, OPERATOR_FAULTS, ONE_SHARD"
  })
  void everyPromiseHoldsAroundARareEvent(Event event, Trait one, Trait other) {
    assertThreeRunsHave(event, Bias.NONE.with(one, other));
  }

  /** A batch in which too little has happened proves nothing. */
  private static int fewestPerThousandSeeds(Event event) {
    return switch (event) {
      case CONFIRMED_WRITES, FEED_MESSAGES -> 50_000;
      case SCANS -> 10_000;
      case CONDITIONS_MET, CONDITIONS_NOT_MET -> 3_000;
      case LEADERSHIPS -> 2_000;
      case TRANSACTIONS_DONE,
          TRANSACTIONS_OVER_SHARDS,
          INCREMENTS,
          CRASHES,
          PARTITIONS,
          OVERLOADS,
          READS_AFTER_THEIR_ROUND,
          LEASE_READS ->
          1_000;
      case TRANSACTIONS_NOT_DONE, PAUSES, SESSION_READS, CLOCK_JUMPS, SPLITS, MOVES -> 500;
      case FEED_RESTARTS -> 250;
      case EXPIRIES -> 200;
      case TRANSACTIONS_REFUSED, TRANSACTIONS_UNKNOWN -> 125;
      case STOPS,
          WIPES,
          RESTORES,
          SECOND_PROCESSES,
          REBUILDS,
          CUTS,
          OFFERS_SUPERSEDED,
          FRESH_READS,
          ANNOUNCED_MOVES,
          SHARD_BATCHES,
          LOCKS_TAKEN ->
          100;

      case OFFERS_PLACED -> 71;
      case OUTAGES, UNMOUNTS, MISSING_FOLDERS -> 50;
      case MERGES, KEYS_COPIED -> 40;
      case MERGES_GIVEN_UP -> 25;
      case OLD_COPIES, MISSED_SPLITS, TAKEOVERS, FORCED_LEADERS, FEEDS_TRIMMED -> 10;
      case DELETED_SHARDS_REOPENED, BIT_ROT, REPAIRS, SPLITS_OF_DAMAGED_SHARDS, UNDECIDED -> 0;
      case STORES_DELETED, FILES_SET_ASIDE -> 0;
      case OFFERS_OUT_OF_REACH, RETURNED_WRITES -> 0;
      case BACKUP_CUTS, BACKUP_CUTS_DROPPED, MOMENTS_SCANNED -> 0;
      case LEASES_REVOKED, RESTORED_WRITES -> 0;
    };
  }

  @ParameterizedTest
  @CsvSource({
    "16570689573894, two damaged replicas leave the ISR at once and only a wiped disk remains",
    "1003436, the last replica with a disk leaves an ISR of two wiped ones",
    "1005977, the only copy is damaged between a split and the making of the new shard",
    "1007951, two damaged replicas each distrust another leader",
    "2011712, a leader that cannot be opened distrusts the only replica that runs",
    "2027427, a damaged follower has the only copy of a new shard that it has yet to make",
    "2001546, a copy is newer than the metadata of the node that was damaged at its start",
    "4018808, a node crashes after it has repaired the parent of a shard that it has yet to make",
    "7003041, placement gives the lead back to a replica that cannot be opened",
    "7103849, a repaired replica hears the time before it has joined, and then leads",
    "7001900, a repaired leader is deposed for a copy that has merely failed",
    "6559044191870, a damaged follower has records that its leader loses in a crash",
    "23977978947904, a damaged shard is merged while the sound replicas are still there",
    "655042962188, the damaged replica alone has records of the first epoch",
    "381541148284, a crash takes the last record of a damaged log",
    "23317686974565, a log fails just before its replica is found damaged"
  })
  void everyPromiseHoldsInRareCasesOfBitRot(long seed, String what) {
    Bias rot = Bias.NONE.with(Trait.BIT_ROT);

    assertThat(new Simulation(seed, rot, new Parts(), Transcript.none()).run())
        .as(what)
        .containsKey(Event.BIT_ROT);
  }

  @Test
  void everyPromiseHoldsUnderBitRot() {
    int seeds = Math.max(80, SEEDS / 25); // fewer may happen to delete too few stores
    Map<Event, Long> totals =
        runAll(LongStream.range(FIRST_SEED, FIRST_SEED + seeds), Bias.NONE.with(Trait.BIT_ROT));
    System.out.println(seeds + " seeds with bit rot: " + totals);
    assertThat(totals.get(Event.REPAIRS)).isGreaterThanOrEqualTo(seeds);
    assertThat(totals.get(Event.STORES_DELETED)).isGreaterThanOrEqualTo(seeds / 10);
  }

  @Test
  void aForcedLeaderOfANewShardHasAllThatItsDiskHad() {
    int seeds = Math.max(60, SEEDS / 25);
    Map<Event, Long> totals =
        runAll(LongStream.range(FIRST_SEED, FIRST_SEED + seeds), PlantedBug.FORCED_AFTER_SPLITS);
    System.out.println(seeds + " seeds with splits and forced leaders: " + totals);
    assertThat(totals.get(Event.MISSED_SPLITS)).isGreaterThanOrEqualTo(seeds / 10);
    assertThat(totals.get(Event.FORCED_LEADERS)).isGreaterThanOrEqualTo(seeds / 10);
  }

  @Test
  @Tag("slow")
  void everyPromiseHoldsInTheSeedsOfThisCommit() {
    long first = CommitSeed.get();
    runAll(LongStream.range(first, first + 100));
  }

  @Test
  void everyPromiseHoldsInTheSeedsThatOnceFailed() throws IOException {
    try (InputStream file = SimulationTest.class.getResourceAsStream("failed-seeds.txt")) {
      runAll(
          new String(file.readAllBytes(), UTF_8)
              .lines()
              .filter(line -> !line.startsWith("#"))
              .mapToLong(line -> Long.parseLong(line.split(" ", 2)[0])));
    }
  }

  /**
   * A node deletes a shard, restarts, and gets older metadata that still assigns the shard to it.
   */
  @Test
  void oldMetadataAboutADeletedShardDoesNoHarm() {
    Bias bias =
        Bias.NONE.with(
            Trait.ONE_SHARD,
            Trait.SPARE_NODES,
            Trait.RESTLESS_OPERATOR,
            Trait.CRASHES,
            Trait.LAGGING_QUORUM);
    assertThreeRunsHave(Event.DELETED_SHARDS_REOPENED, bias);
  }

  private static void assertThreeRunsHave(Event event, Bias bias) {
    LongStream seeds =
        LongStream.rangeClosed(1, 1_000)
            .filter(seed ->
                new Simulation(seed, bias, new Parts(), Transcript.none())
                    .run()
                    .containsKey(event));
    assertThat(seeds.limit(3).count()).isEqualTo(3);
  }

  @Test
  void theSameSeedPrintsTheSameTranscript() {
    for (long seed = 1; seed <= 10; seed++) {
      Bias bias =
          seed % 2 == 0
              ? Bias.NONE
              : Bias.NONE.with(Trait.RESHAPING, Trait.MERGING, Trait.TRANSACTIONS);
      assertIterableEquals(
          transcript(seed, bias).lines().toList(), transcript(seed, bias).lines().toList());
    }
    assertThat(transcript(1, Bias.NONE)).isNotEqualTo(transcript(2, Bias.NONE));
  }

  private static String transcript(long seed, Bias bias) {
    Transcript whole = Transcript.whole();
    new Simulation(seed, bias, new Parts(), whole).run();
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

  /** Runs all seeds, also after one has failed, and returns how often each event has happened. */
  private static Map<Event, Long> runAll(LongStream seeds) {
    return runAll(seeds, Bias.NONE);
  }

  private static Map<Event, Long> runAll(LongStream seeds, Bias bias) {
    Map<Event, Long> totals = new ConcurrentSkipListMap<>();
    Map<Long, String> failures = new ConcurrentSkipListMap<>();
    seeds
        .parallel()
        .forEach(seed -> {
          try {
            new Simulation(seed, bias, new Parts(), Transcript.none())
                .run()
                .forEach((event, count) -> totals.merge(event, (long) count, Long::sum));
          } catch (RuntimeException | AssertionError failure) {
            failures.put(
                seed,
                failure instanceof Failure
                    ? String.valueOf(failure.getMessage())
                    : failure.toString());
          }
        });
    assertThat(failures)
        .withFailMessage(() ->
            failures.entrySet().stream()
                    .map(each -> "seed " + each.getKey() + ": " + each.getValue() + "\n")
                    .collect(Collectors.joining())
                + "The bias was "
                + bias
                + ". Repeat a seed without one, and see all its events, with\n"
                + "./mvnw -q -pl replication/simulator -am test -Dtest=SimulationTest#oneSeed"
                + " -Dsurefire.failIfNoSpecifiedTests=false -Dcairn.seed=SEED")
        .isEmpty();
    return totals;
  }

  private static Map<Event, Integer> run(long seed, Transcript transcript) {
    return new Simulation(seed, Bias.NONE, new Parts(), transcript).run();
  }
}
