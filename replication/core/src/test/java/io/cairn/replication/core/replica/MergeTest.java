package io.cairn.replication.core.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataFixture;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Node 1 leads shard 0 alone. The keys from "m" on are in shard 1, or were there. */
class MergeTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final long TICK_NANOS = 50_000_000;
  private static final WriteResult UNKNOWN =
      new WriteResult.Unknown(WriteResult.UnknownReason.OUTSIDE_RETRY_WINDOW);
  private static final WriteResult TOO_OLD =
      new WriteResult.Refused(WriteResult.Refusal.SEEN_OFFSET_TOO_OLD);

  private final List<Effect> effects = new ArrayList<>();
  private final List<LogRecord> log = new ArrayList<>();
  private Replica replica = new Replica(ONE, 0, ReplicaOptions.defaults(), RecoveredState.empty());
  private ClusterMetadata metadata = TestMetadata.of(1, 1, 1, List.of(ONE, TWO), List.of(ONE));
  private long nowNanos;
  private List<byte[]> stored = List.of();
  private boolean neighbourCommits = true;

  private void step(Input input) {
    effects.clear();
    replica.step(input, effects::add);
    log.addAll(Effects.appended(effects));
  }

  private void apply(MetadataChange change) {
    metadata = ((ChangeResult.Applied) metadata.apply(change)).metadata();
  }

  private ShardMetadata shard(int number) {
    return MetadataFixture.shard(metadata, number);
  }

  /** Gives the replica the current metadata, then reports its whole log as durable and applied. */
  private void agree() {
    step(new Input.MetadataChanged(metadata, 0, 0, nowNanos));
    long end = replica.status().logEndOffset();
    step(new Input.LogDurable(0, end, 0));
    step(new Input.Applied(end));
    assertThat(replica.status().role()).isEqualTo(Role.LEADER);
  }

  private void divide() {
    apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1));
    split(0, "m");
  }

  /** Returns the number of the new shard. */
  private int split(int number, String at) {
    apply(new SplitChange.PlanSplit(number, Key.of(at.getBytes(UTF_8))));
    ShardMetadata shard = shard(number);
    long end = replica.status().logEndOffset();
    apply(new SplitChange.Split(number, 1, shard.epoch(), shard.version(), shard.epoch(), end, 0));
    return metadata.nextNumber() - 1;
  }

  private void merge(int number, int into) {
    apply(new MergeChange.PlanMerge(number, MergePlan.of(shard(number), shard(into), 1_000)));
    ShardMetadata shard = shard(number);
    apply(new MergeChange.Merge(number, 1, shard.epoch(), shard.version(), 1, 2));
  }

  private MetadataChange proposalAfterTicks() {
    for (int i = 0; i < 1_000; i++) {
      nowNanos += TICK_NANOS;
      step(new Input.Tick(nowNanos));
      for (Effect effect : List.copyOf(effects)) {
        switch (effect) {
          case Effect.ReadKeys read -> {
            step(new Input.KeysRead(read, stored));
            maybeAnswerSlice();
          }
          case Effect.ProposeKeys propose -> {
            return propose.change();
          }
          default -> {}
        }
      }
    }
    throw new AssertionError("it proposes nothing");
  }

  private void maybeAnswerSlice() {
    for (Effect effect : List.copyOf(effects)) {
      if (neighbourCommits
          && effect instanceof Effect.SendToShard send
          && send.message() instanceof PeerMessage.Slice slice) {
        PeerMessage ack =
            new PeerMessage.SliceAck(
                slice.shardEpoch(), send.shard(), slice.epoch(), slice.number());
        step(new Input.Received(ONE, ack));
      }
    }
  }

  private boolean mayRead() {
    boolean alone = replica.status().leadsAlone();
    ReadBarrier barrier = ReadBarrier.committed(replica.status().epoch(), -1, "read");
    step(new Input.Read(List.of(barrier)));
    boolean answered = effects.contains(new Effect.CompleteRead(barrier));
    assertThat(answered).isEqualTo(alone);
    return answered;
  }

  @Test
  void fromTheProposalOnTheLeaderAnswersNothing() {
    divide();
    agree();
    apply(new MergeChange.PlanMerge(0, MergePlan.of(shard(0), shard(1), 1_000)));
    agree();
    assertThat(mayRead()).isTrue();
    MetadataChange merge = proposalAfterTicks();
    assertThat(merge).isInstanceOf(MergeChange.Merge.class);
    assertThat(mayRead()).isFalse();
    assertThat(put("a", 1, true)).isEmpty();

    apply(new MergeChange.PlanMerge(0, null));
    step(new Input.MetadataChanged(metadata, 0, 0, nowNanos));
    assertThat(mayRead()).isTrue();

    apply(new MergeChange.PlanMerge(0, MergePlan.of(shard(0), shard(1), 1_000)));
    ShardMetadata shard = shard(0);
    apply(new MergeChange.Merge(0, 1, shard.epoch(), shard.version(), 1, 2));
    assertThat(metadata.isMerged(0)).isTrue();
    step(new Input.MetadataChanged(metadata, 0, 0, nowNanos));
    assertThat(replica.status().role()).isEqualTo(Role.FOLLOWER);
    assertThat(replica.status().readRefusalOrNull(Consistency.EVENTUAL))
        .isEqualTo(WriteResult.Refusal.NOT_LEADER);
  }

  @Test
  void aWriteThatWaitsTooLongForASplitIsToldSo() {
    apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1));
    apply(new SplitChange.PlanSplit(0, Key.of("m".getBytes(UTF_8))));
    agree();
    assertThat(proposalAfterTicks()).isInstanceOf(SplitChange.Split.class);
    List<WriteResult> results = put("a", 1, true);
    for (int i = 0; i < 1_000 && results.isEmpty(); i++) {
      nowNanos += TICK_NANOS;
      step(new Input.Tick(nowNanos));
      results = results();
    }
    assertThat(results).containsExactly(new WriteResult.Refused(WriteResult.Refusal.PAUSED));
  }

  /** Returns the result of a write; nothing if it waits. */
  private List<WriteResult> put(String key, long sequence, boolean firstAttempt) {
    return put(key, sequence, firstAttempt, 0);
  }

  private List<WriteResult> put(String key, long sequence, boolean firstAttempt, long seen) {
    long client = 7;
    byte[] operation =
        Operation.put(
            ByteSource.of(key.getBytes(UTF_8)), ByteSource.of(new byte[1]), client, sequence);
    step(
        new Input.Propose(
            List.of(
                new Proposal(
                    operation, Consistency.EVENTUAL, client, sequence, seen, firstAttempt, "w")),
            0,
            nowNanos));
    return results();
  }

  private List<WriteResult> results() {
    return Effects.results(effects);
  }

  private void mergeBack() {
    divide();
    agree();
    merge(1, 0);
    agree();
  }

  /** The shard that was merged into this one may have applied the write, and its log is gone. */
  @Test
  void aWriteThatIsSentAgainMayHaveGoneToTheOtherShard() {
    mergeBack();
    assertThat(put("x", 1, false)).containsExactly(UNKNOWN);
    assertThat(put("x", 2, false, replica.status().highWatermark())).isEmpty();
    assertThat(effects).hasAtLeastOneElementOfType(Effect.Append.class);
    assertThat(put("a", 3, false)).isEmpty();
    assertThat(effects).hasAtLeastOneElementOfType(Effect.Append.class);
  }

  /** It may have been held up for so long that its retry was applied in the other shard. */
  @Test
  void aFirstAttemptFromBeforeTheMergeNeedsANewerOffset() {
    mergeBack();
    assertThat(put("x", 1, true)).containsExactly(TOO_OLD);
    assertThat(put("x", 1, true, replica.status().highWatermark())).isEmpty();
    assertThat(effects).hasAtLeastOneElementOfType(Effect.Append.class);
    assertThat(put("a", 2, true)).isEmpty();
    assertThat(effects).hasAtLeastOneElementOfType(Effect.Append.class);
  }

  @Test
  void soItMayAfterAFurtherSplit() {
    mergeBack();
    becomeTheNewShard();
    assertThat(put("x", 1, false)).containsExactly(UNKNOWN);
    assertThat(put("x", 1, true)).containsExactly(TOO_OLD);
  }

  /** Splits shard 0 again. The replica is then that of the new shard, with the same log. */
  private void becomeTheNewShard() {
    divide();
    long end = replica.status().logEndOffset();
    LogRecord last = log.getLast();
    List<EpochStart> history = List.of(new EpochStart(last.epoch(), 0));
    RecoveredState start =
        new RecoveredState(
            0, end, last.crc(), history, end, end, end, 0, ShardClock.Mark.NONE, List.of());
    replica = new Replica(ONE, metadata.nextNumber() - 1, ReplicaOptions.defaults(), start);
    List.copyOf(log).forEach(record -> step(new Input.Recovered(record)));
    agree();
  }

  @Test
  void aMergeThatTheMetadataHasForgottenStillCounts() {
    mergeBack();
    forgetTheMerges();
    assertThat(put("x", 1, false)).containsExactly(UNKNOWN);
    assertThat(put("x", 1, true)).containsExactly(TOO_OLD);
    assertThat(put("x", 2, false, replica.status().highWatermark())).isEmpty();

    becomeTheNewShard();
    assertThat(put("x", 1, false)).containsExactly(UNKNOWN);
  }

  /** Splits off the keys from "y" on, and lets them be split and merged many times. */
  private void forgetTheMerges() {
    int busy = split(0, "y");
    while (metadata.former().mergedOrNull(1) != null) {
      merge(split(busy, "z"), busy);
    }
    agree();
  }

  /** Otherwise nobody could write these keys until the log has grown as far as it once was. */
  @Test
  void aLogThatHasLostTheMergeTakesWrites() {
    mergeBack();
    replica = new Replica(ONE, split(0, "m"), ReplicaOptions.defaults(), RecoveredState.empty());
    agree();
    assertThat(put("x", 1, true)).isEmpty();
    assertThat(effects).hasAtLeastOneElementOfType(Effect.Append.class);
  }

  @Test
  void aCopyThatNobodyAnswersIsGivenUp() {
    divide();
    agree();
    neighbourCommits = false;
    stored = List.of(Operation.imported(new byte[] {'a'}, new byte[1], 1, 0, 0));
    apply(new MergeChange.PlanMerge(0, MergePlan.of(shard(0), shard(1), 1_000)));
    agree();
    assertThat(proposalAfterTicks()).isEqualTo(new MergeChange.PlanMerge(0, null));
    assertThat(mayRead()).isTrue();
  }

  /**
   * The neighbour may still have deleted keys of this shard, from an earlier copy or from before
   * the split. The record that drops them could be lost in a failover, and they would be back.
   */
  @Test
  void anEmptyShardWaitsForACommitOfItsNeighbourToo() {
    divide();
    agree();
    neighbourCommits = false;
    apply(new MergeChange.PlanMerge(0, MergePlan.of(shard(0), shard(1), 1_000)));
    agree();
    assertThat(proposalAfterTicks()).isEqualTo(new MergeChange.PlanMerge(0, null));
  }

  /** The shard that was merged into this one may have had a newer value, and have deleted it. */
  @Test
  void whatWasCutOffBeforeDoesNotComeBack() {
    mergeBack();
    byte[] old =
        Operation.put(
            ByteSource.of(new byte[] {'x'}), ByteSource.of(new byte[1]), Operation.NO_CLIENT, 0);
    Operation.markOfferable(old);
    long epoch = replica.status().epoch();
    step(
        new Input.Received(
            TWO, new PeerMessage.Offer(epoch, 1, 0, List.of(new OfferedWrite(1, 0, old)))));
    assertThat(effects)
        .containsExactly(
            new Effect.Send(TWO, new PeerMessage.OfferAnswer(epoch, 1, false, List.of())));
  }
}
