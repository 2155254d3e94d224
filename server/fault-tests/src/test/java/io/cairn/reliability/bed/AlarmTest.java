package io.cairn.reliability.bed;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.v1.StatusResponse;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AlarmTest {
  private static final String LOSS = "Shard 0 may lack confirmed writes that only the replica had";
  private static final String REPAIR = "Shard 0 was damaged, and was copied anew. Check the disk.";
  private static final StatusResponse STATUS =
      StatusResponse.newBuilder()
          .addProblems("Node 2 cannot be reached.")
          .addProblems(LOSS)
          .addRepairs(REPAIR)
          .build();

  @Test
  void anAlarmIsFalseUnlessTheRunHasCausedIt() {
    assertThat(Alarm.falseOnes(STATUS, Set.of(Alarm.FULL_DISK))).containsExactly(LOSS, REPAIR);
    assertThat(Alarm.falseOnes(STATUS, Set.of(Alarm.BAD_DISK))).containsExactly(LOSS);
    assertThat(Alarm.falseOnes(STATUS, Set.of(Alarm.BAD_DISK, Alarm.LOST_WRITES))).isEmpty();
  }
}
