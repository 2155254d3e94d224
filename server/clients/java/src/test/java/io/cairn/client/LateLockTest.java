package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.v1.PutResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests a lock that expires before its holder gets the answer. */
class LateLockTest extends FakeClusterTest {
  private static final Duration TTL = Duration.ofSeconds(2);

  /** Answers a put only after the lock's time to live has passed. */
  @SuppressWarnings("unchecked")
  private static FakeNode.Fault late(ManualTimer timer, long version) {
    return (apply, caller) -> {
      timer.advance(TTL.toNanos());
      StreamObserver<PutResponse> answers = (StreamObserver<PutResponse>) caller;
      answers.onNext(PutResponse.newBuilder().setVersion(version).build());
      answers.onCompleted();
    };
  }

  @Test
  void isAskedForAgain() throws IOException {
    use(ClientFixture.of(1, false));
    fixture.timer.hold = true;
    node.faults.add(late(fixture.timer, 7));

    Lock lock = client.lock(bytes("job"), TTL);

    assertThat(lock.isHeld()).isTrue();
    assertThat(lock.token()).isGreaterThan(7);
    assertThat(node.faults).isEmpty();
  }

  @Test
  void isNotHandedOutWhenTheWaitIsOver() throws IOException {
    use(ClientFixture.of(1, false));
    fixture.timer.hold = true;
    node.faults.add(late(fixture.timer, 7));

    assertThat(client.tryLock(bytes("job"), TTL, Duration.ZERO)).isNull();
  }
}
