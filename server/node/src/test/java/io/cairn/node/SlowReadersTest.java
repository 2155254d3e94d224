package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.v1.Change;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeType;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Calls and streams whose clients read more slowly than the node could send. */
class SlowReadersTest extends OwnNodeTest {

  @BeforeEach
  void startNode() {
    Map<String, String> settings =
        Map.of(
            "split-keys", "b,c,d,e", "limits.max-in-flight", "3MiB", "limits.scan-chunk", "16KiB");
    start(settings);
    narrowChannel();
  }

  @Test
  void theChangesOfABusyShardGoBeforeTheCopyWithoutStoppingIt() {

    for (int i = 0; i < 40; i++) {
      put((char) ('b' + i % 4) + "/" + i, 128 << 10);
    }
    put("a", 1);
    // Waits for the stores. Otherwise the other shards could be copied before this key shows.
    kv.scan(ScanRequest.getDefaultInstance()).forEachRemaining(chunk -> {});
    Iterator<WatchResponse> feed =
        ChangeFeedGrpc.newBlockingStub(channel)
            .watch(
                WatchRequest.newBuilder()
                    .addRanges(KeyRange.getDefaultInstance())
                    .setSnapshot(true)
                    .build());
    while (feed.next().getChangesList().stream()
        .noneMatch(change -> change.getKey().equals(bytes("a")))) {}
    for (int i = 0; i < 130; i++) {
      put("a", 16 << 10);
    }

    int puts = 0;
    int entriesBetween = 0;
    while (puts < 130) {
      for (Change change : feed.next().getChangesList()) {
        if (change.getType() == ChangeType.CHANGE_TYPE_PUT) {
          puts++;
        } else if (puts > 0) {
          entriesBetween++;
        }
      }
    }

    assertThat(entriesBetween).isBetween(1, 5);
  }

  @Test
  void aWatchThatAsksForItGetsSeveralShardsInOneMessage() {
    ChangeFeedGrpc.ChangeFeedBlockingStub feeds = ChangeFeedGrpc.newBlockingStub(channel);
    WatchRequest.Builder behind =
        WatchRequest.newBuilder()
            .setCursor(feeds.watch(WatchRequest.getDefaultInstance()).next().getCursor());
    List.of("a", "c1", "c2", "e").forEach(key -> put(key, 1));

    WatchResponse plain = secondOf(feeds.watch(behind.build()));
    assertThat(plain.getChangesList()).extracting(Change::getKey).containsExactly(bytes("a"));
    assertThat(plain.getGroupsList()).isEmpty();

    WatchResponse joined = secondOf(feeds.watch(behind.setGrouped(true).build()));
    assertThat(joined.getChangesList())
        .extracting(change -> change.getKey().toStringUtf8())
        .containsExactly("a", "c1", "c2", "e");
    assertThat(joined.getGroupsList())
        .extracting(group -> group.getCount() + " of " + group.getShard())
        .containsExactly("1 of 0", "2 of 2", "1 of 4");

    put("b", 1);
    assertThat(secondOf(feeds.watch(behind.setCursor(joined.getCursor()).build())).getChangesList())
        .extracting(Change::getKey)
        .containsExactly(bytes("b"));
  }

  /** Three times limits.max-in-flight holds eight of these messages. */
  @Test
  void scansThatNobodyReadsAreResetWhenTheyHoldTooMuch() {

    put("a", 1 << 20);
    AtomicInteger messages = new AtomicInteger();
    List<ClientCall<?, ?>> calls = new ArrayList<>();
    Queue<Status.Code> ends = new ConcurrentLinkedQueue<>();
    for (int i = 0; i < 20; i++) {
      ClientCall<ScanRequest, ScanResponse> unread =
          channel.newCall(KvGrpc.getScanMethod(), CallOptions.DEFAULT);
      unread.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(ScanResponse message) {
              messages.incrementAndGet();
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              ends.add(status.getCode());
            }
          },
          new Metadata());
      unread.request(1); // only the header
      unread.sendMessage(ScanRequest.getDefaultInstance());
      unread.halfClose();
      calls.add(unread);
      await().until(() -> messages.get() == calls.size());
    }

    await()
        .untilAsserted(() -> assertThat(TestNodes.metric(node, "cairn_scans_open")).isEqualTo(8));
    calls.forEach(call -> call.request(Integer.MAX_VALUE));
    await().until(() -> ends.size() == 20);
    assertThat(ends)
        .containsOnly(Status.Code.OK, Status.Code.CANCELLED)
        .filteredOn(Status.Code.OK::equals)
        .hasSize(8);
  }

  @Test
  void aPipelineThatNobodyReadsRefusesNoPutAndIsResetOnlyForWantOfRoom() {
    put("a", 64 << 10);
    Queue<Status.Code> ends = new ConcurrentLinkedQueue<>();
    AtomicInteger answers = new AtomicInteger();
    ClientCall<?, ?> slow = stalledPipeline(answers, ends);
    await().until(() -> TestNodes.metric(node, "cairn_unread_bytes") > 2.5 * (1 << 20));

    put("b", 1 << 20);

    slow.request(100);
    await().until(() -> answers.get() == 44);
    await().until(() -> TestNodes.inFlightBytes(node) == 0);
    assertThat(ends).isEmpty();

    ClientCall<?, ?> oldest = stalledPipeline(answers, ends);
    await().until(() -> TestNodes.metric(node, "cairn_unread_bytes") > 2.5 * (1 << 20));
    stalledPipeline(answers, new ConcurrentLinkedQueue<>());

    await().until(() -> TestNodes.metric(node, "cairn_pipelines_open") == 2);
    oldest.request(100);
    await().untilAsserted(() -> assertThat(ends).containsExactly(Status.Code.CANCELLED));
  }

  @Test
  void getsThatNobodyReadsRefuseNoPutAndAreResetOnlyForWantOfRoom() {
    checkUnreadCalls(KvGrpc.getGetMethod(), GetRequest.newBuilder().setKey(bytes("a")).build());
  }

  @Test
  void theValuesThatWritesReturnAreCountedUntilTheyAreRead() {
    checkUnreadCalls(KvGrpc.getTxnMethod(), TxnRequest.newBuilder().addGets(bytes("a")).build());
  }

  /**
   * Three of these answers fit into limits.max-in-flight, and unread ones may take as much again.
   */
  private <Q, R> void checkUnreadCalls(MethodDescriptor<Q, R> method, Q request) {
    int valueBytes = 900 << 10;
    put("a", valueBytes);
    List<ClientCall<?, ?>> calls = new ArrayList<>();
    Queue<Status.Code> ends = new ConcurrentLinkedQueue<>();
    for (int i = 1; i <= 3; i++) {
      calls.add(unreadCall(method, request, ends));
      int unreadBytes = i * valueBytes;
      await().until(() -> TestNodes.inFlightBytes(node) > unreadBytes);
      await().until(() -> TestNodes.metric(node, "cairn_unread_bytes") > unreadBytes);
    }

    put("b", 1 << 20);

    Queue<Status.Code> newest = new ConcurrentLinkedQueue<>();
    calls.add(unreadCall(method, request, newest));
    await().until(() -> TestNodes.inFlightBytes(node) < 4L * valueBytes);
    calls.forEach(call -> call.request(1));
    await().until(() -> ends.size() == 3 && newest.size() == 1);
    assertThat(ends)
        .containsExactlyInAnyOrder(Status.Code.CANCELLED, Status.Code.OK, Status.Code.OK);
    assertThat(newest).containsExactly(Status.Code.OK);
    await().until(() -> TestNodes.inFlightBytes(node) == 0);
    await().until(() -> TestNodes.metric(node, "cairn_unread_bytes") == 0);
  }

  /** Returns when the node has begun to answer. */
  private <Q, R> ClientCall<Q, R> unreadCall(
      MethodDescriptor<Q, R> method, Q request, Queue<Status.Code> ends) {
    AtomicBoolean isAnswered = new AtomicBoolean();
    ClientCall<Q, R> unread = channel.newCall(method, CallOptions.DEFAULT);
    unread.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            isAnswered.set(true);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            ends.add(status.getCode());
          }
        },
        new Metadata());
    unread.sendMessage(request);
    unread.halfClose();
    await().untilTrue(isAnswered);
    return unread;
  }

  /** Asks for 2.75 MiB, and reads nothing. */
  private ClientCall<?, ?> stalledPipeline(AtomicInteger answers, Queue<Status.Code> ends) {
    PipelineRequest.Builder gets = PipelineRequest.newBuilder();
    for (int id = 1; id <= 44; id++) {
      gets.addOperationsBuilder().setId(id).getGetBuilder().setKey(bytes("a"));
    }
    ClientCall<PipelineRequest, PipelineResponse> unread =
        channel.newCall(KvGrpc.getPipelineMethod(), CallOptions.DEFAULT);
    unread.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(PipelineResponse response) {
            response.getAnswersList().stream()
                .filter(answer -> answer.hasGet())
                .forEach(answer -> answers.incrementAndGet());
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            ends.add(status.getCode());
          }
        },
        new Metadata());
    unread.sendMessage(gets.build());
    return unread;
  }

  private static WatchResponse secondOf(Iterator<WatchResponse> feed) {
    feed.next();
    return feed.next();
  }

  private void put(String key, int valueBytes) {
    kv.put(
        PutRequest.newBuilder()
            .setKey(bytes(key))
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .build());
  }
}
