package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CutPauseTest {
  private static final ProcessId ONE = TestMetadata.process(1);

  private final Replica replica =
      new Replica(ONE, 0, ReplicaOptions.defaults(), RecoveredState.empty());
  private final List<Long> recordEnds = new ArrayList<>();
  private final List<Long> bounds = new ArrayList<>();

  @BeforeEach
  void lead() {
    step(new Input.MetadataChanged(TestMetadata.of(1, 1, 1, List.of(ONE), List.of(ONE)), 0, 0, 0));
    sync();
    step(new Input.Applied(replica.status().logEndOffset()));
  }

  /** A store applies whole records, so a scan could not read it at a bound within one. */
  @Test
  void aRecordEndsAtEachBoundAlsoWhileTheLogIsBusy() {
    for (int i = 0; i <= ReplicaOptions.defaults().maxUnsyncedRecords(); i++) {
      write();
    }
    for (int cut = 1; cut <= 2; cut++) {
      step(new Input.Read(List.of(ReadBarrier.pause(cut, "p"), ReadBarrier.resume(cut, "r"))));
      write();
    }
    assertThat(bounds).hasSize(2).allMatch(bound -> bound > replica.status().logEndOffset());

    sync();
    sync();
    assertThat(recordEnds).containsAll(bounds);
  }

  @Test
  void theEndOfACutDoesNotEndThePauseForAMove() {
    step(new Input.Read(List.of(ReadBarrier.pause(1, "p"))));
    step(new Input.Moving(replica.status().epoch()));
    step(new Input.Read(List.of(ReadBarrier.resume(1, "r"))));

    assertThatAWriteWaitsForTicks(10);
  }

  @Test
  void aMoveGetsItsWholePauseAfterAnotherThatFailed() {
    step(new Input.Moving(replica.status().epoch()));
    tick(9);
    step(new Input.Moving(replica.status().epoch()));

    assertThatAWriteWaitsForTicks(10);
  }

  private void assertThatAWriteWaitsForTicks(int ticks) {
    long endOffset = replica.status().logEndOffset();
    write();
    tick(ticks - 1);
    assertThat(replica.status().logEndOffset()).isEqualTo(endOffset);
    tick(1);
    assertThat(replica.status().logEndOffset()).isEqualTo(endOffset + 1);
  }

  private void tick(int ticks) {
    for (int i = 0; i < ticks; i++) {
      step(new Input.Tick(0));
    }
  }

  private void write() {
    Proposal write =
        new Proposal(Operation.noOp(), Consistency.EVENTUAL, Operation.NO_CLIENT, 0, 0, true, "w");
    step(new Input.Propose(List.of(write), 0, 0));
  }

  private void sync() {
    step(new Input.LogDurable(0, replica.status().logEndOffset(), 0));
  }

  private void step(Input input) {
    replica.step(
        input,
        effect -> {
          switch (effect) {
            case Effect.Append append -> recordEnds.add(append.record().endOffset());
            case Effect.Paused paused -> bounds.add(paused.bound().bound().offset());
            default -> {}
          }
        });
  }
}
