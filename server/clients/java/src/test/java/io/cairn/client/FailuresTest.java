package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.internal.Failures;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FailuresTest {

  /** The status that gRPC reports if a node is killed while a request is written. */
  @Test
  void aChannelThatClosesUnderARequestIsANodeThatCannotBeReached() {
    FailureStatus failure =
        Failures.read(
            Status.UNKNOWN
                .withDescription("channel closed")
                .withCause(new ClosedChannelException()),
            new Metadata(),
            "a:7400");

    assertThat(failure.failure()).isEqualTo(Failure.UNREACHABLE);
    assertThat(failure.message()).isEqualTo("Cannot reach a:7400: channel closed.");
    assertThat(failure.failure().isRetryable()).isTrue();
  }

  @Test
  void unknownOverTheWireIsTheNodesAnswer() {
    FailureStatus failure =
        Failures.read(Status.UNKNOWN.withDescription("hm"), new Metadata(), "a:7400");

    assertThat(failure.failure()).isEqualTo(Failure.UNRECOGNISED);
    assertThat(failure.message()).isEqualTo("a:7400 answered UNKNOWN: hm");
  }

  @Test
  void aLackOfMemoryIsBlamedOnTheClient() {
    Throwable direct = new OutOfMemoryError("Cannot reserve 2097152 bytes of direct buffer memory");
    Throwable heap = new IllegalStateException(new OutOfMemoryError("Java heap space"));

    assertThat(Failures.read(Status.UNKNOWN.withCause(direct), null, "a:7400").message())
        .contains("The client ran out of direct memory", "-XX:MaxDirectMemorySize");
    assertThat(
            Failures.ofStream(Status.CANCELLED.withCause(heap), new Metadata(), "a:7400").message())
        .contains("The client ran out of memory", "-Xmx");
  }

  @Test
  void aTransactionThatOnlyScansIsSentToASnapshotRead() throws IOException {
    try (ClientFixture fixture = ClientFixture.of(1, true);
        Turns.Place place = new Turns(1).enter()) {
      Transaction transaction =
          new Transaction(new TransactionReads(fixture.client, place, Map.of(), () -> 0));
      transaction.scan(KeyRange.all());
      assertThat(transaction.adviceOnConflicts()).contains("atOneMoment()").doesNotContain("lock");
      transaction.delete(new byte[1]);
      assertThat(transaction.adviceOnConflicts()).contains("a limit");
    }
  }
}
