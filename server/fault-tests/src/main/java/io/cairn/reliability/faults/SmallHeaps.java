package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.load.Ledger;
import io.cairn.reliability.load.Senders;
import io.cairn.v1.Consistency;
import io.cairn.v1.KvGrpc;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Three members with small heaps and default limits grow to many shards under small writes. Two are
 * killed, and the third takes EVENTUAL puts until it is overloaded. Then it is killed too. All
 * start again, and must have every confirmed key. A node that runs out of heap ends, and fails the
 * run.
 */
final class SmallHeaps {
  private static final int VALUE_BYTES = 100;
  private static final int UNDER_WAY = 2_048;
  private static final int LIMIT_SECONDS = 600;

  /** They fit the write buffers. As pending writes they would take most of the heap. */
  private static final int UNFLUSHED_WRITES = 400_000;

  private final Site site;
  private final Trial trial;
  private final CairnClient client;

  private SmallHeaps(Site site, Trial trial, CairnClient client) {
    this.site = site;
    this.trial = trial;
    this.client = client;
  }

  static void run(Site site, Trial trial) throws IOException {
    try (CairnClient client = site.cluster().client().deadline(Duration.ofSeconds(50)).build()) {
      new SmallHeaps(site, trial, client).run(trial.round().options().shards());
    }
  }

  private void run(int shards) throws IOException {
    List<String> starts = Keys.spreadSplits(shards);
    trial.begin("the cluster grows to " + shards + " shards", site.cluster().ids());
    await(
        shards + " shards",
        () -> {
          CompletableFuture<Void> writes =
              CompletableFuture.runAsync(
                  () -> write(256), work -> new Thread(work, "writes").start());
          boolean hasAll = splitAt(starts);
          writes.join();
          return hasAll;
        });
    write(UNFLUSHED_WRITES);
    await("all are in sync", site.roles()::isWell);
    overloadOneNode();
    site.cluster().killAll();
    site.cluster().startAll();
    await("all are in sync again", site.roles()::isWell);
    write(2 * shards);
    // Some are offered to new leaders.
    await(
        "the EVENTUAL puts are there", () -> trial.bulk().wrongIn(site.load().patient()).isEmpty());
  }

  private void write(int count) {
    trial.expectNone(
        "failed puts",
        trial
            .bulk()
            .putMany(
                client, List.of(Keys.SPREAD), VALUE_BYTES, UNDER_WAY, started -> started < count)
            .failures());
  }

  /** Asks to halve some shards that contain such keys. Returns true if none is left. */
  private boolean splitAt(List<String> starts) {
    NavigableMap<String, Integer> leaders = leaders();
    Map<String, List<String>> inside =
        starts.stream()
            .filter(key -> !leaders.containsKey(key))
            .collect(Collectors.groupingBy(leaders::floorKey));
    for (List<String> within : inside.values().stream().limit(8).toList()) {
      var _ = site.roles().change(OperatorFaults.splitAt(within.get(within.size() / 2)));
    }
    return inside.isEmpty();
  }

  /** Returns the leader of each shard, by the shard's first key. */
  private NavigableMap<String, Integer> leaders() {
    NavigableMap<String, Integer> byStart = new TreeMap<>();
    site.roles()
        .newest()
        .getShardsList()
        .forEach(shard -> byStart.put(shard.getStart().toStringUtf8(), shard.getLeader()));
    return byStart;
  }

  /** Kills two nodes, and writes to the shards of the third until it takes nothing more. */
  private void overloadOneNode() {
    NavigableMap<String, Integer> leaders = leaders();
    int leader = leaders.floorEntry(Keys.spread(1)).getValue();
    site.cluster().besides(leader).forEach(id -> site.cluster().member(id).kill());
    Iterator<String> keys =
        Stream.generate(() -> trial.bulk().newKey(Keys.SPREAD))
            .filter(key -> leaders.floorEntry(key).getValue() == leader)
            .iterator();
    long before = trial.bulk().count();
    await(
        "the last node answers only OVERLOADED",
        () -> areAllOverloaded(site.cluster().member(leader), keys));
    trial.figure(trial.bulk().count() - before + " EVENTUAL puts confirmed");
  }

  private boolean areAllOverloaded(Member member, Iterator<String> keys) {
    Ledger.Sender eventual =
        Senders.of(
            KvGrpc.newFutureStub(member.channel()).withDeadlineAfter(1, TimeUnit.MINUTES),
            Consistency.CONSISTENCY_EVENTUAL);
    Ledger.Sender sender =
        (key, value) -> eventual.send(key, value).thenApply(version -> Ledger.ANY_VERSION);
    List<CompletableFuture<Outcomes.Outcome>> answers =
        Stream.generate(() ->
                Outcomes.Outcome.of(
                    () -> trial.bulk().write(keys.next(), VALUE_BYTES, true, sender)))
            .limit(UNDER_WAY)
            .toList();
    Set<Status.Code> codes =
        answers.stream()
            .map(answer -> answer.join().status().getCode())
            .collect(Collectors.toSet());
    return codes.contains(Status.Code.RESOURCE_EXHAUSTED) && !codes.contains(Status.Code.OK);
  }

  private void await(String what, BooleanSupplier isDone) {
    site.cluster().await(what, LIMIT_SECONDS, isDone);
    trial.tell(what);
  }
}
