package io.cairn.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.Admission;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Requests are strings here. The check refuses "bad". Any other string takes one byte for each
 * letter.
 */
class GateTest {
  private static final FailureStatus BAD = FailureStatus.ofRead(Failure.KEY_EMPTY, "It is bad.");

  @AutoClose private final NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE);
  private final Admission admission = new Admission(Account.fixed(10));
  private final Answers answers =
      new Answers(
          new NodeIdentity("cluster", "", 1, "store", 1, ""),
          metrics,
          admission,
          nodeId -> null,
          () -> false);
  private final Gate gate = new Gate(admission, answers);
  private final List<FailureStatus> failures = new ArrayList<>();
  private final List<String> begun = new ArrayList<>();

  private void enter(CallDefinition.Access access, String request) {
    CallDefinition<String, Refusable> call =
        new CallDefinition<>(
            metrics.call(NodeMetrics.Call.GET),
            access,
            text -> text.equals("bad") ? BAD : null,
            String::length,
            (text, bytes, caller) -> begun.add(text + " " + bytes));
    gate.enter(call, request, failures::add);
  }

  @Test
  void aGoodRequestBeginsWithItsShareOfTheBudget() {
    enter(CallDefinition.Access.READ, "good");
    assertThat(begun).containsExactly("good 4");
    assertThat(admission.inFlightBytes()).isEqualTo(4);
    assertThat(failures).isEmpty();
  }

  @Test
  void aBadRequestTakesNothing() {
    enter(CallDefinition.Access.READ, "bad");
    assertThat(failures).containsExactly(BAD);
    assertThat(begun).isEmpty();
    assertThat(admission.inFlightBytes()).isZero();
  }

  @Test
  void aRequestWithoutRoomTakesNothing() {
    enter(CallDefinition.Access.READ, "good");
    enter(CallDefinition.Access.READ, "too long");
    assertThat(failures).extracting(FailureStatus::failure).containsExactly(Failure.OVERLOADED);
    assertThat(begun).containsExactly("good 4");
    assertThat(admission.inFlightBytes()).isEqualTo(4);
  }

  @Test
  void aRefusedWriteSaysThatItWasNotApplied() {
    enter(CallDefinition.Access.WRITE, "bad");
    enter(CallDefinition.Access.WRITE, "much too long");
    assertThat(failures)
        .extracting(FailureStatus::writeOutcome)
        .containsOnly(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED);
    assertThat(failures).hasSize(2);
  }
}
