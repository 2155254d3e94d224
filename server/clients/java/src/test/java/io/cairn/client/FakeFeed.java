package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.v1.Change;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeType;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.KeyRange;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.Value;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The change feed of a fake node. It sends one change per message. All nodes of a cluster have the
 * same log, for all shards together.
 */
final class FakeFeed extends ChangeFeedGrpc.ChangeFeedImplBase {

  /** A change in the log of a {@link FakeCluster}; the value is null if the key was deleted. */
  record Logged(ByteString key, @Nullable Value value) {}

  private static final ByteString CLUSTER_ID = ByteString.copyFromUtf8("c1");

  private final FakeNode node;
  private final List<Subscriber> subscribers = new CopyOnWriteArrayList<>();
  final List<WatchRequest> requests = new CopyOnWriteArrayList<>();

  /** The failures with which the next subscriptions are refused. */
  final Queue<FailureStatus> refusals = new ConcurrentLinkedQueue<>();

  FakeFeed(FakeNode node) {
    this.node = node;
  }

  @Override
  public void watch(WatchRequest request, StreamObserver<WatchResponse> caller) {
    requests.add(request);
    FailureStatus refusal = refusals.poll();
    if (refusal != null) {
      caller.onError(refusal.toException());
      return;
    }
    Subscriber subscriber =
        new Subscriber(request, (ServerCallStreamObserver<WatchResponse>) caller);
    subscribers.add(subscriber);
    subscriber.begin();
  }

  /** Sends what is new. */
  void onLogged() {
    subscribers.forEach(Subscriber::send);
  }

  void sendHeartbeats() {
    subscribers.forEach(Subscriber::sendHeartbeat);
  }

  /** Breaks the streams of this node. */
  void breakAll() {
    List<Subscriber> all = List.copyOf(subscribers);
    subscribers.clear();
    all.forEach(subscriber -> subscriber.caller.onError(Status.UNAVAILABLE.asRuntimeException()));
  }

  int open() {
    return subscribers.size();
  }

  private final class Subscriber {
    private final WatchRequest request;
    private final ServerCallStreamObserver<WatchResponse> caller;
    private final TreeMap<Integer, Long> next = new TreeMap<>();

    Subscriber(WatchRequest request, ServerCallStreamObserver<WatchResponse> caller) {
      this.request = request;
      this.caller = caller;
    }

    synchronized void begin() {
      List<Integer> shards =
          request.getShardsCount() > 0
              ? request.getShardsList()
              : IntStream.range(0, node.cluster.shardCount())
                  .filter(shard -> hasKeysOf(shard))
                  .boxed()
                  .toList();
      long end = node.cluster.log.size();
      shards.forEach(shard -> next.put(shard, end));
      if (request.hasCursor()) {
        for (FeedPlace place : cursorOf(request).getPlacesList()) {
          next.replace(place.getShard(), place.getOffset());
        }
      }
      caller.setOnReadyHandler(this::send);
      caller.setOnCancelHandler(() -> subscribers.remove(this));
      List<Change> entries = new ArrayList<>();
      if (request.getSnapshot()) {
        node.data.forEach((key, value) -> {
          if (has(key)) {
            entries.add(change(ChangeType.CHANGE_TYPE_ENTRY, key, value));
          }
        });
      }
      caller.onNext(message(0, List.of()));
      if (!entries.isEmpty()) {
        caller.onNext(message(0, entries));
      }
      send();
    }

    private FeedCursor cursorOf(WatchRequest request) {
      try {
        return FeedCursor.parseFrom(request.getCursor());
      } catch (com.google.protobuf.InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    private boolean hasKeysOf(int shard) {
      byte[] start = node.cluster.ranges.start(shard);
      byte[] end = node.cluster.ranges.end(shard);
      return request.getRangesCount() == 0
          || request.getRangesList().stream()
              .map(io.cairn.client.KeyRange::fromWire)
              .anyMatch(range ->
                  (end.length == 0 || Arrays.compareUnsigned(range.start(), end) < 0)
                      && (range.end().length == 0
                          || Arrays.compareUnsigned(start, range.end()) < 0));
    }

    private boolean has(ByteString key) {
      return next.containsKey(node.cluster.shardOf(key))
          && (request.getRangesCount() == 0
              || request.getRangesList().stream().anyMatch(range -> has(range, key)));
    }

    private boolean has(KeyRange range, ByteString key) {
      var order = ByteString.unsignedLexicographicalComparator();
      return key.startsWith(range.getPrefix())
          && order.compare(range.getStart(), key) <= 0
          && (range.getEnd().isEmpty() || order.compare(key, range.getEnd()) < 0);
    }

    synchronized void sendHeartbeat() {
      caller.onNext(message(0, List.of()));
    }

    synchronized void send() {
      for (Map.Entry<Integer, Long> place : next.entrySet()) {
        while (caller.isReady() && place.getValue() < node.cluster.log.size()) {
          Logged logged = node.cluster.log.get(place.getValue().intValue());
          place.setValue(place.getValue() + 1);
          if (node.cluster.shardOf(logged.key) == place.getKey() && has(logged.key)) {
            Value value = logged.value;
            caller.onNext(
                message(
                    place.getKey(),
                    List.of(
                        value == null
                            ? change(
                                ChangeType.CHANGE_TYPE_DELETE,
                                logged.key,
                                Value.getDefaultInstance())
                            : change(ChangeType.CHANGE_TYPE_PUT, logged.key, value))));
          }
        }
      }
    }

    private Change change(ChangeType type, ByteString key, Value value) {
      return Change.newBuilder().setType(type).setKey(key).setValue(value).build();
    }

    private WatchResponse message(int shard, List<Change> changes) {
      FeedCursor.Builder cursor = FeedCursor.newBuilder().setClusterId(CLUSTER_ID);
      next.forEach((number, offset) ->
          cursor.addPlaces(FeedPlace.newBuilder().setShard(number).setOffset(offset)));
      return WatchResponse.newBuilder()
          .setHeader(ResponseHeader.newBuilder().setClusterId(node.clusterId).setShard(shard))
          .setCursor(cursor.build().toByteString())
          .addAllChanges(changes)
          .build();
    }
  }
}
