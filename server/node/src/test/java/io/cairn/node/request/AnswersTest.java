package io.cairn.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.Admission;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AnswersTest {
  @AutoClose private final NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE);

  /** A watch ends for good with a failure that is not retryable. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReadThatMeetsAFailedDiskMayBeRepeated(boolean othersServe) {
    for (RuntimeException failed :
        List.of(
            new LogFailedException("Input/output error"),
            new StoreException(Category.FAILED, "Input/output error"))) {
      FailureStatus status = answers(othersServe).ofUnread(failed);
      assertThat(status.failure()).isEqualTo(Failure.NOT_SERVING);
      assertThat(status.message()).contains("Input/output error");
    }
  }

  @Test
  void damageIsFinalOnlyInTheLastCopy() {
    LogFailedException failed = new LogFailedException("before", new LogCorruptedException("crc"));
    assertThat(answers(true).ofUnread(failed).failure()).isEqualTo(Failure.NOT_SERVING);
    assertThat(answers(false).ofUnread(failed).failure()).isEqualTo(Failure.DATA_CORRUPT);
  }

  @Test
  void aBugIsNotTakenForAFailedDisk() {
    assertThat(answers(true).ofUnread(new IllegalStateException("planted")).failure())
        .isEqualTo(Failure.INTERNAL);
  }

  private Answers answers(boolean othersServe) {
    return new Answers(
        new NodeIdentity("cluster", "", 1, "store", 1, ""),
        metrics,
        new Admission(Account.fixed(10)),
        nodeId -> null,
        () -> othersServe);
  }
}
