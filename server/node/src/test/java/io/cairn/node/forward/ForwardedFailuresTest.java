package io.cairn.node.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.WriteOutcome;
import org.junit.jupiter.api.Test;

class ForwardedFailuresTest {

  /** A client that knows only the table of reasons would otherwise repeat the write. */
  @Test
  void anUnknownOutcomeNeverComesWithAReasonThatInvitesANewWrite() {
    for (Failure reason : Failure.values()) {
      FailureStatus told =
          Forwarder.asUnknown(FailureStatus.ofWrite(reason, "The last attempt failed."));
      assertThat(told.writeOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_UNKNOWN);
      if (told.failure().isRetryable()) {
        assertThat(told.failure().writeOutcome())
            .as("%s", reason)
            .isEqualTo(WriteOutcome.WRITE_OUTCOME_UNKNOWN);
      }
    }
  }
}
