package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ApplyRuleTest {
  private static final ByteSource KEY = ByteSource.of(new byte[] {1});
  private static final LogRecord SMALL = ApplierTest.record(0, 10);

  @AutoClose private final Appliers appliers = ApplierTest.appliers(new FailStop(failure -> {}));
  private final ApplyRule rule = new ApplyRule(appliers, () -> 0);

  @Test
  void manyBusyShardsApplyAboutOnceASecond() {
    List<ApplyRule> rules =
        Stream.generate(() -> new ApplyRule(appliers, () -> 0)).limit(200).toList();
    int batches = 0;
    for (int tick = 0; tick < ApplyRule.MAX_TICKS; tick++) {
      appliers.onTick();
      for (ApplyRule each : rules) {
        each.onCommitted(SMALL);
        each.onTick();
        batches += each.takeBatch(false) ? 1 : 0;
      }
    }
    assertThat(batches).isBetween(200, 200 + ApplyRule.MAX_TICKS * Appliers.SMALL_BATCHES_PER_TICK);
  }

  @Test
  void aQuietNodeAppliesAtTheNextTick() {
    rule.onCommitted(SMALL);
    assertThat(rule.takeBatch(false)).isFalse();
    rule.onTick();
    assertThat(rule.takeBatch(false)).isTrue();
  }

  @Test
  void aBusyNodeWaitsForASecondOrForEnoughBytes() {
    assertThat(ticksOnABusyNode(rule, SMALL)).isEqualTo(ApplyRule.MAX_TICKS);
    assertThat(ticksOnABusyNode(rule, ApplierTest.record(0, ApplyRule.BATCH_BYTES))).isZero();
    LogRecord epochStart = recordOf(Operation.epochStart(5));
    assertThat(ticksOnABusyNode(rule, epochStart)).isEqualTo(ApplyRule.MAX_TICKS);
  }

  @Test
  void onlyADeadlineThatIsNearEndsTheWaiting() {
    assertThat(
            ticksOnABusyNode(
                rule, recordOf(Operation.put(KEY, KEY, 10_000, Operation.NO_CLIENT, 0))))
        .isEqualTo(ApplyRule.MAX_TICKS);
    rule.onSweep(true);
    assertThat(ticksOnABusyNode(rule, SMALL)).isOne();
    rule.onSweep(false);
    assertThat(ticksOnABusyNode(rule, SMALL)).isEqualTo(ApplyRule.MAX_TICKS);
    assertThat(ticksOnABusyNode(rule, recordOf(Operation.put(KEY, KEY, 7, Operation.NO_CLIENT, 0))))
        .isOne();
  }

  @Test
  void neitherDoesASplitOrARangeDelete() {
    rule.onChange();
    assertThat(ticksOnABusyNode(rule, SMALL)).isZero();
    assertThat(ticksOnABusyNode(rule, SMALL)).isOne();
    LogRecord clear =
        recordOf(Operation.deleteRange(KEY, ByteSource.of(new byte[] {2}), Operation.NO_CLIENT, 0));
    assertThat(ticksOnABusyNode(new ApplyRule(appliers, () -> 0), clear)).isOne();
  }

  @Test
  void aStreamOfWritesGetsLargeBatchesUnlessItIsScanned() {
    assertThat(batchesOfAStream()).isBetween(5, 10);
    rule.onRead();
    assertThat(batchesOfAStream()).isEqualTo(ApplyRule.READ_TICKS);
    assertThat(batchesOfAStream()).isBetween(5, 10);
    assertThat(rule.takeBatch(true)).isTrue();
    assertThat(batchesOfAStream()).isEqualTo(ApplyRule.READ_TICKS);
  }

  @Test
  void aLoadThatIsSpreadOverShardsGetsOneBatchASecondInEach() {
    List<ApplyRule> rules =
        Stream.generate(() -> new ApplyRule(appliers, () -> 0)).limit(24).toList();
    LogRecord ofOneTick = ApplierTest.record(0, 4 << 10);
    int batches = 0;
    for (int tick = 0; tick < ApplyRule.MAX_TICKS; tick++) {
      appliers.onTick();
      for (ApplyRule each : rules) {
        each.onCommitted(ofOneTick);
        each.onTick();
        batches += each.takeBatch(false) ? 1 : 0;
      }
    }
    assertThat(batches).isEqualTo(rules.size());
  }

  @Test
  void manyStreamsShareTheMemory() {
    List<ApplyRule> rules =
        Stream.generate(() -> new ApplyRule(appliers, () -> 0)).limit(200).toList();
    for (int tick = 0; tick < 2; tick++) {
      appliers.onTick();
      for (ApplyRule each : rules) {
        each.onCommitted(ApplierTest.record(0, ApplyRule.BATCH_BYTES / 2));
        each.onTick();
      }
    }
    assertThat(rules).allMatch(each -> each.takeBatch(false));
  }

  private int batchesOfAStream() {
    LogRecord record = ApplierTest.record(0, ApplyRule.BATCH_BYTES);
    int batches = 0;
    for (int tick = 0; tick < ApplyRule.READ_TICKS; tick++) {
      appliers.onTick();
      rule.onCommitted(record);
      rule.onTick();
      batches += rule.takeBatch(false) ? 1 : 0;
    }
    return batches;
  }

  private int ticksOnABusyNode(ApplyRule of, LogRecord record) {
    while (appliers.takeSmallBatch()) {}
    of.onCommitted(record);
    int ticks = 0;
    for (; !of.takeBatch(false); ticks++) {
      of.onTick();
    }
    return ticks;
  }

  private static LogRecord recordOf(byte[] operation) {
    return LogRecord.of(LogRecord.Type.DATA, 1, 0, 0, 0, List.of(operation));
  }
}
