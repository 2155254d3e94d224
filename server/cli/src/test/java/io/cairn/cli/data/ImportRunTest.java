package io.cairn.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.BulkWriter.FailedBatch;
import io.cairn.client.CairnException;
import java.lang.reflect.Method;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ImportRunTest {

  private static boolean repeats(Failure reason, long afterSeconds) throws Exception {
    Method of = CairnException.class.getDeclaredMethod("of", FailureStatus.class, Throwable.class);
    of.setAccessible(true);
    CairnException failure =
        (CairnException) of.invoke(null, FailureStatus.ofWrite(reason, ""), null);
    long beganNanos = System.nanoTime() - TimeUnit.HOURS.toNanos(1);
    long failedNanos = beganNanos + TimeUnit.SECONDS.toNanos(afterSeconds);
    return ImportRun.deservesRepetition(
        new FailedBatch(failure, 1, beganNanos, failedNanos, failedNanos));
  }

  @Test
  void rowsArePutUntilEnoughReplicasHaveThem() throws Exception {
    assertThat(repeats(Failure.BELOW_LEVEL, 59)).isTrue();
  }

  @Test
  void otherFailuresAndTheEndOfPatienceAreReported() throws Exception {
    assertThat(repeats(Failure.DISK_FULL, 0)).isFalse();
    assertThat(repeats(Failure.BELOW_LEVEL, 60)).isFalse();
  }
}
