package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static io.cairn.client.PutAllException.Outcome.BELOW_LEVEL;
import static io.cairn.client.PutAllException.Outcome.NOT_WRITTEN;
import static io.cairn.client.PutAllException.Outcome.UNKNOWN;
import static io.cairn.client.PutAllException.Outcome.WRITTEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.cairn.api.Failure;
import io.cairn.client.PutAllException.Outcome;
import io.cairn.v1.PutRequest;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Two nodes and three shards, which begin at k10 and k20. */
@Timeout(60)
@SuppressWarnings("StreamToIterable") // putAll iterates once
class PutAllTest {
  private final ClientFixture fixture = ClientFixture.of(2, 3, 2, false);
  private final CairnClient client = fixture.client;
  private final FakeNode node = fixture.node();

  PutAllTest() throws IOException {}

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Each word is key=value. */
  private static List<Map.Entry<byte[], byte[]>> entries(String words) {
    return Stream.of(words.split(" ", -1))
        .map(word -> word.split("=", -1))
        .map(parts -> Map.entry(bytes(parts[0]), bytes(parts[1])))
        .toList();
  }

  private static List<String> requests(FakeNode of) {
    return of.requests.stream().map(PutAllTest::text).toList();
  }

  /** A transaction is in brackets. */
  private static String text(Object request) {
    if (request instanceof PutRequest put) {
      return put.getKey().toStringUtf8() + "=" + put.getValue().toStringUtf8();
    }
    return ((TxnRequest) request)
        .getWritesList().stream()
            .map(write -> text(write.getPut()))
            .collect(Collectors.joining(" ", "[", "]"));
  }

  private static String text(TxnPut put) {
    return put.getKey().toStringUtf8() + "=" + put.getValue().toStringUtf8();
  }

  private PutAllException failureOf(Iterable<Map.Entry<byte[], byte[]>> entries) {
    return Objects.requireNonNull(
        catchThrowableOfType(PutAllException.class, () -> client.putAll(entries)));
  }

  private static List<Outcome> outcomes(PutAllException failed, int count) {
    return LongStream.range(0, count).mapToObj(failed::outcomeOf).toList();
  }

  @Test
  void eachShardGetsOneTransactionAtItsLeader() {
    fixture.cluster.lead(1, 1);
    client.putAll(entries("a=1 k15=2 k25=3 b=4 k16=5"));
    assertThat(requests(node)).containsExactly("[a=1 b=4]", "k25=3");
    assertThat(requests(fixture.nodes.get(1))).containsExactly("[k15=2 k16=5]");
  }

  @Test
  void eventualEntriesAreSinglePuts() {
    client.putAll(entries("c=3 d=4"), ConsistencyLevel.EVENTUAL);
    assertThat(requests(node)).containsExactly("c=3", "d=4");
    assertThat(node.requests.get(1).toString()).contains("EVENTUAL");
  }

  @Test
  void aBatchWhoseAnswerIsLostIsAppliedOnce() {
    node.faults.add(FakeNode.refuse(Failure.OVERLOADED));
    node.faults.add(FakeNode.loseReply());
    client.putAll(entries("a=1 b=2"));
    assertThat(node.requests).hasSize(3);
    assertThat(fixture.cluster.log).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_TRANSACTION", "TRANSACTION_PENDING", "PERMISSION_DENIED"})
  void aRefusedBatchIsDivided(Failure reason) {
    node.faults.add(FakeNode.refuse(reason));
    client.putAll(entries("a=1 b=2"));
    assertThat(requests(node)).containsExactly("[a=1 b=2]", "a=1", "b=2");
  }

  @Test
  void aBatchThatMayBeAppliedIsNotDivided() {
    node.faults.add(FakeNode.loseReply());
    node.faults.add(FakeNode.refuse(Failure.INVALID_TRANSACTION));
    PutAllException failed = failureOf(entries("a=1 b=2"));
    assertThat(outcomes(failed, 2)).containsExactly(UNKNOWN, UNKNOWN);
    assertThat(failed.outcomeUnknown()).isTrue();
    assertThat(fixture.cluster.log).hasSize(2);
  }

  @Test
  void ofTheEntriesThatWaitForTheirKeyOnlyTheLastIsSent() {
    client.putAll(entries("a=1 a=2 b=3 a=4 a=5"));
    assertThat(requests(node)).containsExactly("[a=1 b=3]", "a=5");
  }

  @Test
  void anEarlierEntryCountsIfTheLastOneIsInvalid() {
    node.maxValueBytes = 1;
    PutAllException failed = failureOf(entries("a=1 a=2 a=3 a=long"));
    assertThat(requests(node)).containsExactly("a=1", "a=3");
    assertThat(outcomes(failed, 4)).containsExactly(WRITTEN, WRITTEN, WRITTEN, NOT_WRITTEN);
    assertThat(failed.reason()).isEqualTo(Failure.VALUE_TOO_LARGE);
  }

  @Test
  void noEntryFollowsOneOfItsKeyThatMayStillArrive() {
    node.faults.add(FakeNode.refuse(Failure.OUTSIDE_RETRY_WINDOW));
    PutAllException failed = failureOf(entries("a=1 a=2 a=3"));
    assertThat(requests(node)).containsExactly("a=1");
    assertThat(outcomes(failed, 3)).containsExactly(UNKNOWN, NOT_WRITTEN, NOT_WRITTEN);
  }

  @Test
  void aFailureNamesTheOutcomeOfEachEntry() {
    client.putAll(entries("a=0"));
    List<Runnable> answers = new ArrayList<>();
    node.faults.add((apply, caller) -> answers.add(() -> answer(apply, caller)));
    for (Failure reason : List.of(Failure.DISK_FULL, Failure.BELOW_LEVEL)) {
      node.faults.add(
          (apply, caller) -> answers.add(() -> FakeNode.refuse(reason).strike(apply, caller)));
    }
    List<Map.Entry<byte[], byte[]>> entries = entries("k15=1 a=2 k25=3 b=4 k16=5");
    CompletableFuture<?> call = client.async().putAll(entries);
    answers.forEach(Runnable::run);

    assertThatThrownBy(call::join)
        .cause()
        .hasMessage(
            "putAll stopped after 5 entries: 2 written, 1 on too few replicas, 2 not written."
                + " The node says DISK_FULL.")
        .isInstanceOfSatisfying(
            PutAllException.class,
            failed -> {
              assertThat(outcomes(failed, 5))
                  .containsExactly(NOT_WRITTEN, WRITTEN, BELOW_LEVEL, WRITTEN, NOT_WRITTEN);
              assertThat(failed.remaining(entries))
                  .containsExactly(entries.get(0), entries.get(2), entries.get(4));
              assertThat(failed.outcomeUnknown()).isFalse();
            });
  }

  @SuppressWarnings("unchecked")
  private static void answer(Runnable apply, StreamObserver<?> caller) {
    apply.run();
    ((StreamObserver<TxnResponse>) caller).onNext(TxnResponse.getDefaultInstance());
    caller.onCompleted();
  }

  @Test
  void withoutAClusterNothingIsWrittenAndTheCallMayBeRepeated() {
    fixture.nodes.forEach(FakeNode::close);
    PutAllException failed = failureOf(entries("a=1 b=2"));
    assertThat(outcomes(failed, 2)).containsOnly(NOT_WRITTEN);
    assertThat(failed.isRetryable()).isTrue();
  }

  @Test
  void anEndlessSourceIsReadOnlyAWindowAheadUntilAnInterrupt() throws Exception {
    client.putAll(entries("a=0"));
    fixture.timer.hold = true;
    BlockingQueue<Integer> sent = new LinkedBlockingQueue<>();
    for (int i = 0; i < 20; i++) {
      node.faults.add((apply, caller) ->
          sent.add(((TxnRequest) node.requests.get(node.requests.size() - 1)).getWritesCount()));
    }
    Stream<Map.Entry<byte[], byte[]>> endless =
        Stream.iterate(0, i -> i + 1).map(i -> Map.entry(bytes("a" + i), bytes("")));
    CompletableFuture<PutAllException> result = new CompletableFuture<>();
    Thread caller =
        new Thread(() -> {
          PutAllException failed = failureOf(endless::iterator);
          result.complete(Thread.interrupted() ? failed : null);
        });
    caller.start();
    for (int entries = 0; entries < BulkWriter.MAX_ENTRIES; ) {
      entries += sent.take();
    }
    caller.interrupt();

    PutAllException failed = result.get();
    assertThat(failed.reason()).isEqualTo(Failure.CANCELLED);
    assertThat(failed.entriesRead()).isEqualTo(BulkWriter.MAX_ENTRIES);
    assertThat(outcomes(failed, BulkWriter.MAX_ENTRIES)).containsOnly(UNKNOWN);
    assertThat(failed.outcomeOf(BulkWriter.MAX_ENTRIES)).isEqualTo(NOT_WRITTEN);
  }

  @Test
  void aCallCountsOnceAsOutstandingUntilItIsCancelled() {
    client.putAll(entries("a=0"));
    IntStream.range(0, 400).forEach(i -> node.faults.add(node.silence()));
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      calls.add(client.async().putAll(entries("a=1 k15=2 k25=3")));
    }
    assertThat(calls).noneMatch(CompletableFuture::isDone);
    assertThatThrownBy(client.async().putAll(entries("a=1"))::join)
        .hasMessageContaining("100 calls under way");

    calls.getFirst().cancel(true);
    assertThat(node.cancelled()).isEqualTo(3);
    assertThat(client.async().put(bytes("a"), bytes(""))).isNotDone();
    assertThat(client.async().put(bytes("a"), bytes(""))).isCompletedExceptionally();
  }

  @Test
  void aSlowSourceHoldsNoEntryBackAndItsExceptionComesAfterTheWrites() {
    client.putAll(entries("a=0"));
    fixture.timer.hold = true;
    AtomicInteger read = new AtomicInteger();
    Stream<Map.Entry<byte[], byte[]>> slow =
        Stream.generate(() -> {
          if (read.incrementAndGet() == 3) {
            fixture.timer.held.remove().run();
          } else if (read.get() == 4) {
            throw new ArithmeticException();
          }
          return Map.entry(bytes("a" + read), bytes(""));
        });
    assertThatThrownBy(() -> client.putAll(slow::iterator)).isInstanceOf(ArithmeticException.class);
    assertThat(requests(node)).containsExactly("a=0", "[a1= a2=]", "a3=");
  }

  /** The timer of entries that are sent by now must not cut the next batch short. */
  @Test
  void aQuickSourceCostsOneRequestForAThousandEntries() {
    client.putAll(entries("a=0"));
    node.requests.clear();
    fixture.timer.hold = true;
    AtomicInteger read = new AtomicInteger();
    Stream<Map.Entry<byte[], byte[]>> quick =
        Stream.generate(() -> {
          if (read.incrementAndGet() == 2_500) {
            fixture.timer.held.remove().run();
          }
          return Map.entry(bytes("a" + read), new byte[100]);
        });
    client.putAll(quick.limit(6_000)::iterator);
    assertThat(node.requests).hasSize(6);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aRetryCarriesTheTimeThatIsLeftThen(int entries) throws InterruptedException {
    record Expiring(byte[] key, byte[] value, FakeNode node) implements BulkWriter.Entry {
      @Override
      public long ttlMillis() {
        return node.requests.isEmpty() ? 9_000 : 4_000;
      }
    }
    node.faults.add(FakeNode.refuse(Failure.OVERLOADED));
    BulkWriter.Options options =
        new BulkWriter.Options(ConsistencyLevel.STRONG, false, 0, 10, 1000, false);
    try (BulkWriter<Expiring> writer = new BulkWriter<>(client, options, (_, _) -> {})) {
      for (int i = 0; i < entries; i++) {
        writer.add(new Expiring(bytes("a" + i), bytes("1"), node));
      }
      writer.finish();
    }
    assertThat(node.requests)
        .extracting(request ->
            request instanceof PutRequest put
                ? put.getTtlMillis()
                : ((TxnRequest) request).getWrites(1).getPut().getTtlMillis())
        .containsExactly(9_000L, 4_000L);
  }

  @Test
  void aListenerCanHaveABatchRepeated() throws InterruptedException {
    record Put(byte[] key, byte[] value, long ttlMillis) implements BulkWriter.Entry {}
    IntStream.range(0, 3).forEach(i -> node.faults.add(FakeNode.refuse(Failure.BELOW_LEVEL)));
    List<Failure> failures = new ArrayList<>();
    BulkWriter.Listener<Put> listener =
        new BulkWriter.Listener<>() {
          @Override
          public void onFailed(Put entry, CairnException failure) {
            failures.add(failure.reason());
          }

          @Override
          public boolean shouldRepeat(BulkWriter.FailedBatch failedBatch) {
            return failedBatch.repetitions() < 2;
          }
        };
    BulkWriter.Options options =
        new BulkWriter.Options(ConsistencyLevel.STRONG, false, 0, 10, 1000, false);
    try (BulkWriter<Put> writer = new BulkWriter<>(client, options, listener)) {
      writer.add(new Put(bytes("a"), bytes("1"), 0));
      writer.finish();
    }
    assertThat(node.requests).hasSize(3);
    assertThat(failures).containsExactly(Failure.BELOW_LEVEL);
  }
}
