package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.PutRequest;
import io.grpc.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

@ParameterizedClass
@ValueSource(booleans = {true, false})
class CairnClientTest extends FakeClusterTest {

  @Parameter boolean pipelining;

  @Test
  void whatIsPutIsThereUntilItIsDeleted() throws IOException {
    use(ClientFixture.of(1, pipelining));
    long version = client.put(KEY, VALUE);

    assertThat(client.get(KEY)).isEqualTo(new VersionedValue(VALUE, version, 5, 0));
    assertThat(client.exists(KEY)).isTrue();
    assertThat(client.multiGet(List.of(bytes("other"), KEY)))
        .isEqualTo(Arrays.asList(null, new VersionedValue(VALUE, version, 5, 0)));
    assertThat(client.delete(KEY, ConsistencyLevel.EVENTUAL)).isEqualTo(version + 1);
    assertThat(client.get(KEY, ConsistencyLevel.EVENTUAL)).isNull();
    assertThat(client.exists(KEY)).isFalse();
    assertThat(client.status().getShardsCount()).isEqualTo(1);
  }

  @Test
  void aStoresPutIsStrongWhateverTheDefaultOfItsClient() throws IOException {
    Duration minute = Duration.ofMinutes(1);
    use(
        new ClientFixture(
            1,
            new ClientOptions(
                ConsistencyLevel.EVENTUAL, minute, minute, 1, 10, pipelining, Duration.ZERO)));
    DistributedKVStore store = DistributedKVStore.over(client);
    store.put("key", "value", WriteOption.expireAfter(minute));
    store.put(Tuple.of("key"), "value");
    store.put(Tuple.of("key"), "value", ConsistencyLevel.EVENTUAL);

    assertThat(node.requests)
        .filteredOn(PutRequest.class::isInstance)
        .map(put -> ((PutRequest) put).getConsistency())
        .containsExactly(
            Consistency.CONSISTENCY_STRONG,
            Consistency.CONSISTENCY_STRONG,
            Consistency.CONSISTENCY_EVENTUAL);
  }

  @Test
  void aChangedArrayDoesNotChangeWhatWasPut() throws IOException {
    use(ClientFixture.of(1, pipelining));
    byte[] value = VALUE.clone();
    node.faults.add(FakeNode.refuse(Failure.OVERLOADED));
    fixture.timer.hold = true;
    CompletableFuture<Long> put = client.async().put(KEY, value);
    value[0] = 'X';
    fixture.timer.held.remove().run();

    assertThat(put).isCompleted();
    assertThat(client.get(KEY)).isEqualTo(new VersionedValue(VALUE, 1000, 5, 0));
  }

  @Test
  void theNextNodeIsTriedAtOnceAndKept() throws IOException {
    use(ClientFixture.of(3, pipelining));
    fixture.nodes.get(0).faults.add(FakeNode.breakBefore());
    fixture.nodes.get(1).faults.add(FakeNode.refuse(Failure.SHUTTING_DOWN));

    client.get(KEY, ConsistencyLevel.EVENTUAL);
    client.get(KEY, ConsistencyLevel.EVENTUAL);

    assertThat(fixture.timer.delaysNanos).containsExactly(0L, 0L);
    assertThat(fixture.nodes.get(0).requests).hasSize(1);
    assertThat(fixture.nodes.get(1).requests).hasSize(1);
    assertThat(fixture.nodes.get(2).requests).hasSize(2);
  }

  @Test
  void onlyARoundOfAllNodesIsFollowedByAPause() throws IOException {
    use(ClientFixture.of(2, pipelining));
    fixture.nodes.forEach(
        node -> node.faults.addAll(Collections.nCopies(2, FakeNode.breakBefore())));

    client.get(KEY, ConsistencyLevel.EVENTUAL);

    // 10 ms and 20 ms, each shortened by a quarter because the random number is 0.5
    assertThat(fixture.timer.delaysNanos).containsExactly(0L, 7_500_000L, 0L, 15_000_000L);
  }

  @Test
  void beyondTheLimitOfOutstandingCallsTheFutureFailsAtOnce() throws IOException {
    use(new ClientFixture(1, ClientFixture.options(30, 2, pipelining)));
    node.faults.addAll(Collections.nCopies(2, node.silence()));
    AsyncCairnClient async = client.async();
    CompletableFuture<?> first = async.get(KEY);
    CompletableFuture<?> second = async.get(KEY);

    CairnException thrown = failure(async.put(KEY, VALUE));
    assertThat(thrown.reason()).isEqualTo(Failure.TOO_MANY_OUTSTANDING);
    assertThat(thrown.isRetryable()).isTrue();

    first.cancel(true);
    assertThat(node.cancelled()).isEqualTo(pipelining ? 0 : 1);
    client.put(KEY, VALUE);
    assertThat(second).isNotDone();
  }

  @Test
  void beyondTheLimitOfOutstandingCallsABlockingCallWaitsForItsTurn() throws IOException {
    use(new ClientFixture(1, ClientFixture.options(30, 1, pipelining)));
    node.faults.add(node.silence());
    CompletableFuture<?> first = client.async().get(KEY);
    CompletableFuture<Long> put = new CompletableFuture<>();
    Thread writer =
        new Thread(() -> put.completeAsync(() -> client.put(KEY, VALUE), Runnable::run));
    writer.start();
    await().until(() -> writer.getState() == Thread.State.TIMED_WAITING || !writer.isAlive());

    assertThat(put).isNotDone();
    first.cancel(true);
    assertThat(put).succeedsWithin(Duration.ofMinutes(1));
  }

  @Test
  void aBlockingCallWaitsForItsTurnNoLongerThanItsDeadline() throws IOException {
    ClientOptions options =
        new ClientOptions(
            ConsistencyLevel.STRONG,
            Duration.ofSeconds(5),
            Duration.ofMillis(200),
            30,
            1,
            pipelining,
            Duration.ZERO);
    use(new ClientFixture(1, options));
    client.status();
    fixture.timer.hold = true;
    node.faults.add(FakeNode.refuse(Failure.OVERLOADED));
    CompletableFuture<Long> pausing = client.async().put(KEY, VALUE);

    CairnException thrown =
        catchThrowableOfType(CairnException.class, () -> client.put(KEY, VALUE));

    assertThat(thrown.reason()).isEqualTo(Failure.TOO_MANY_OUTSTANDING);
    assertThat(thrown.outcomeUnknown()).isFalse();
    assertThat(pausing).isNotDone();
  }

  @Test
  void aThreadThatIsInterruptedBeforeItsTurnHasSentNothing() throws IOException {
    use(new ClientFixture(1, ClientFixture.options(30, 1, pipelining)));
    node.faults.add(node.silence());
    CompletableFuture<?> first = client.async().get(KEY);

    Thread.currentThread().interrupt();
    CairnException thrown =
        catchThrowableOfType(CairnException.class, () -> client.put(KEY, VALUE));

    assertThat(Thread.interrupted()).isTrue();
    assertThat(thrown.reason()).isEqualTo(Failure.CANCELLED);
    assertThat(thrown.outcomeUnknown()).isFalse();
    assertThat(first).isNotDone();
  }

  @Test
  void callsDoNotEndWithTheGrpcCallThatTheirCallerServes() throws Exception {
    use(ClientFixture.of(1, pipelining));
    Context.CancellableContext served = Context.ROOT.withCancellation();
    for (int i = 0; i < 9; i++) {
      client.put(bytes("key" + i), VALUE);
    }
    node.requests.clear();
    node.faults.add(node.silence());
    CompletableFuture<?> get = served.call(() -> client.async().get(KEY));
    CloseableIterator<byte[]> keys = served.call(() -> client.keys(ScanOptions.all()));
    assertThat(served.call(keys::next)).isEqualTo(bytes("key0"));

    served.cancel(null);

    assertThat(get).isNotDone();
    assertThat(keys).toIterable().hasSize(8);
    assertThat(node.requests).hasSize(2);
  }

  @Test
  void everyEndingGivesItsPlaceBack() throws IOException {
    use(new ClientFixture(1, ClientFixture.options(2, 1, pipelining)));
    for (int i = 0; i < 3; i++) {
      node.faults.add(FakeNode.refuse(Failure.INTERNAL));
      assertThatThrownBy(() -> client.put(KEY, VALUE)).isInstanceOf(OutcomeUnknownException.class);
      node.faults.addAll(Collections.nCopies(2, FakeNode.breakBefore()));
      assertThatThrownBy(() -> client.get(KEY)).isInstanceOf(UnavailableException.class);
      assertThatThrownBy(() -> client.put(new byte[0], VALUE))
          .isInstanceOf(InvalidRequestException.class);
      client.put(KEY, VALUE);
    }
  }

  @Test
  void anInterruptedCallerGetsAnExceptionAndKeepsItsFlag() throws IOException {
    use(ClientFixture.of(1, pipelining));
    client.status();
    node.faults.add(node.silence());
    node.faults.add(node.silence());
    Thread.currentThread().interrupt();
    CairnException write = catchThrowableOfType(CairnException.class, () -> client.put(KEY, VALUE));
    assertThat(Thread.interrupted()).isTrue();
    assertThat(write.reason()).isEqualTo(Failure.CANCELLED);
    assertThat(write.outcomeUnknown()).isTrue();

    Thread.currentThread().interrupt();
    CairnException read = catchThrowableOfType(CairnException.class, () -> client.get(KEY));
    assertThat(Thread.interrupted()).isTrue();
    assertThat(read.outcomeUnknown()).isFalse();
    assertThat(node.cancelled()).isEqualTo(pipelining ? 0 : 2);
  }

  @Test
  void aNodeThatNeverAnswersRunsIntoTheDeadline() throws IOException {
    ClientOptions options =
        new ClientOptions(
            ConsistencyLevel.STRONG,
            Duration.ofMillis(20),
            Duration.ofSeconds(15),
            1,
            10,
            pipelining,
            Duration.ZERO);
    use(new ClientFixture(1, options));
    node.faults.add(node.silence());

    CairnException thrown = catchThrowableOfType(CairnException.class, () -> client.get(KEY));

    assertThat(thrown.reason()).isEqualTo(Failure.DEADLINE_EXCEEDED);
  }

  @Test
  void closingFailsWhatIsUnderWayAndWhatComesLater() throws IOException {
    use(ClientFixture.of(1, pipelining));
    AsyncCairnClient async = client.async();
    async.status().join();
    node.faults.add(node.silence());
    CompletableFuture<Long> sent = async.put(KEY, VALUE);
    node.faults.add(FakeNode.refuse(Failure.OVERLOADED));
    fixture.timer.hold = true;
    CompletableFuture<Long> pausing = async.put(KEY, VALUE);

    client.close();

    assertThat(failure(sent).outcomeUnknown()).isTrue();
    assertThat(failure(pausing).outcomeUnknown()).isFalse();
    assertThat(failure(pausing).reason()).isEqualTo(Failure.CLIENT_CLOSED);
    assertThat(failure(async.get(KEY)).reason()).isEqualTo(Failure.CLIENT_CLOSED);
    client.close();
  }

  private static CairnException failure(CompletableFuture<?> future) {
    return (CairnException)
        Objects.requireNonNull(future.handle((value, error) -> error).getNow(null));
  }

  @Test
  void theExceptionPointsToTheCaller() throws IOException {
    use(ClientFixture.of(1, pipelining));
    node.faults.add(FakeNode.refuse(Failure.INTERNAL));

    assertThatThrownBy(() -> client.get(KEY))
        .satisfies(thrown ->
            assertThat(thrown.getStackTrace()[1].getMethodName())
                .isIn("get", "lambda$theExceptionPointsToTheCaller$0"));
  }

  @Test
  void aClientWithoutANodeSaysWhichAddressItCannotReach() {
    try (CairnClient client =
        CairnClient.builder().endpoints("127.0.0.1:1").maxAttempts(2).build()) {
      CairnException thrown = catchThrowableOfType(CairnException.class, () -> client.get(KEY));

      assertThat(thrown.reason()).isEqualTo(Failure.UNREACHABLE);
      assertThat(thrown).hasMessageStartingWith("Cannot reach 127.0.0.1:1: Connection refused");
    }
  }

  @Test
  void theDefaultLevelIsTheBuilders() throws IOException {
    ClientOptions eventual =
        new ClientOptions(
            ConsistencyLevel.EVENTUAL,
            Duration.ofSeconds(5),
            Duration.ofSeconds(15),
            3,
            10,
            pipelining,
            Duration.ZERO);
    use(new ClientFixture(1, eventual));
    client.get(KEY);
    client.get(KEY, ConsistencyLevel.STRONG);

    assertThat(node.requests.stream().map(r -> ((GetRequest) r).getConsistencyValue()))
        .containsExactly(2, 1);
  }
}
