package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.v1.DeleteResponse;
import io.cairn.v1.GetResponse;
import io.cairn.v1.PutResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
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

  @SuppressWarnings("unchecked")
  private static FakeNode.Fault absent() {
    return (apply, caller) -> {
      ((StreamObserver<GetResponse>) caller).onNext(GetResponse.getDefaultInstance());
      caller.onCompleted();
    };
  }

  @Test
  void isAskedForAgain() throws IOException {
    use(ClientFixture.of(1, false));
    fixture.timer.hold = true;
    node.faults.addAll(Collections.nCopies(2, absent())); // the queue and the lock
    node.faults.add(late(fixture.timer, 7));

    Lock lock = client.lock(bytes("job"), TTL);

    assertThat(lock.isHeld()).isTrue();
    assertThat(lock.token()).isGreaterThan(7);
    assertThat(node.faults).isEmpty();
  }

  @Test
  void aClientThatTakesALockBackToBackLeavesAGapForOlderWaiters() throws IOException {
    use(ClientFixture.of(1, false));
    fixture.timer.hold = true;
    try (Lock lock = client.lock(bytes("job"), TTL)) {
      fixture.timer.advance(TTL.toNanos() / 4);
      assertThat(lock.isHeld()).isTrue();
    }
    long releasedNanos = System.nanoTime();

    client.lock(bytes("job"), TTL);

    assertThat(System.nanoTime() - releasedNanos).isGreaterThanOrEqualTo(Locks.GAP_NANOS);
  }

  @Test
  @SuppressWarnings("unchecked")
  void thereIsNoGapIfNobodyElseHasAsked() throws IOException {
    use(ClientFixture.of(1, false));
    fixture.timer.hold = true;
    Lock lock = client.lock(bytes("job"), TTL);
    fixture.timer.advance(TTL.toNanos() / 4);
    fixture
        .node()
        .faults
        .add((apply, caller) -> {
          apply.run();
          ((StreamObserver<DeleteResponse>) caller)
              .onNext(DeleteResponse.newBuilder().setUncontended(true).build());
          caller.onCompleted();
        });
    lock.close();

    client.lock(bytes("job"), TTL);

    assertThat(node.applied).as("writes; a pause would join the queue").isEqualTo(3);
  }

  @Test
  void isNotHandedOutWhenTheWaitIsOver() throws IOException {
    use(ClientFixture.of(1, false));
    fixture.timer.hold = true;
    node.faults.add(late(fixture.timer, 7));

    assertThat(client.tryLock(bytes("job"), TTL, Duration.ZERO)).isNull();
  }
}
