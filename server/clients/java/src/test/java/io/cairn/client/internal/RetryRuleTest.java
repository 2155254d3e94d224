package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RetryRuleTest {

  private static boolean allows(RetryRule rule, Failure failure, boolean maybeApplied) {
    return rule.allows(FailureStatus.ofRead(failure, "It failed."), maybeApplied, false);
  }

  @ParameterizedTest
  @EnumSource(Failure.class)
  void aWriteWithoutAnIdIsNeverRepeatedWhenItMayBeApplied(Failure failure) {
    assertThat(allows(RetryRule.WRITE_ONCE, failure, true)).isFalse();
    assertThat(allows(RetryRule.WRITE_ONCE, failure, false))
        .isEqualTo(allows(RetryRule.READ, failure, false));
  }

  @ParameterizedTest
  @EnumSource(Failure.class)
  void aWriteWithAnIdIsRepeatedLikeARead(Failure failure) {
    assertThat(allows(RetryRule.WRITE_WITH_ID, failure, true))
        .isEqualTo(allows(RetryRule.READ, failure, true));
    assertThat(allows(RetryRule.WRITE_WITH_ID, failure, false))
        .isEqualTo(
            allows(RetryRule.READ, failure, false) || failure == Failure.SEEN_OFFSET_TOO_OLD);
  }

  @ParameterizedTest
  @EnumSource(Failure.class)
  void anotherClusterIsSkippedOnlyWhileThereAreNodesToAsk(Failure failure) {
    FailureStatus status = FailureStatus.ofRead(failure, "It failed.");

    assertThat(RetryRule.ANY_NODE.allows(status, false, true))
        .isEqualTo(failure.isRetryable() && failure != Failure.OTHER_CLUSTER);
    assertThat(RetryRule.ANY_NODE.allows(status, false, false))
        .isEqualTo(failure.isRetryable() || failure == Failure.OTHER_CLUSTER);
  }
}
