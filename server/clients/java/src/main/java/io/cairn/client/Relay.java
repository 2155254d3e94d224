package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.TxnKeys;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Failures;
import io.cairn.client.internal.Network;
import io.cairn.client.internal.Node;
import io.cairn.client.internal.ReadAhead;
import io.cairn.client.internal.RetryRule;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.client.internal.ShardMap;
import io.cairn.client.internal.Write;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.Entry;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.ExistsResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.HoldResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.Seen;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.cairn.v1.WriteId;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Internal: the client with which a node forwards requests to the nodes that can serve them;
 * programs must not use it. It gives the node the routing and retries of the Java client, but works
 * on protobuf messages: it takes requests that the node has validated, and returns the answers as
 * they came. A parameter {@code nanos} is the time that the call may take.
 *
 * <p>Only reading a scan and {@link #hold} block. Thread-safe.
 */
public final class Relay implements AutoCloseable {
  /**
   * The flow-control window of the relay's streams: the unread bytes that one stream may hold. Left
   * to itself, gRPC would raise that to 8 MiB for each.
   */
  public static final int WINDOW_BYTES = Network.RELAY_WINDOW_BYTES;

  private static final FailureStatus FOUND_IS_LOST =
      FailureStatus.ofWrite(
          Failure.OUTSIDE_RETRY_WINDOW,
          "The write was applied, but it took a retry, and the previous value is not known.");

  private final ClientState client;

  /** The memory that all forwarded watches share for changes that they have not passed on. */
  private final ReadAhead.Budget unreadChanges;

  /**
   * Creates a relay with no limit on outstanding calls, because the node limits them by their
   * bytes.
   *
   * @param unreadBytes counts the events that watches have received and not yet passed on
   * @param mostUnreadBytes returns the present limit of that count
   */
  public Relay(EmbeddedNode node, AtomicLong unreadBytes, LongSupplier mostUnreadBytes) {
    unreadChanges = new ReadAhead.Budget(mostUnreadBytes, unreadBytes);
    client =
        CairnClient.builder()
            .embedded(node)
            .listener(CallListener.NONE)
            .maxOutstanding(Integer.MAX_VALUE)
            .ofRelay()
            .buildState();
  }

  private Relay(ClientState client, ReadAhead.Budget unreadChanges) {
    this.unreadChanges = unreadChanges;
    this.client = client;
  }

  /**
   * Returns a view of this relay whose calls the receiving nodes authorise with the permissions of
   * the original caller.
   *
   * @param principal the original caller; empty if the node calls on its own behalf
   */
  public Relay onBehalfOf(String principal) {
    return principal.isEmpty()
        ? this
        : new Relay(new ClientState(client, principal, client.isLastHop()), unreadChanges);
  }

  /**
   * Probes these nodes as if a call had failed at them. If one stays silent, its calls are then
   * sent through another node without first having to time out.
   */
  public void suspect(List<Integer> nodeIds) {
    var _ = // without a map, the first calls find out by themselves
        client
            .cluster()
            .fetch()
            .thenAccept(map ->
                nodeIds.stream()
                    .map(map::nodeOrNull)
                    .filter(Objects::nonNull)
                    .forEach(client.detours()::onLost));
  }

  /**
   * Returns a view for calls that another node has already forwarded to this one. They go straight
   * to the node that serves them and are never forwarded again, so they cannot loop.
   */
  public Relay asLastHop() {
    return new Relay(
        new ClientState(client, client.principal(), /* isLastHop= */ true), unreadChanges);
  }

  /** Returns the failure with which a call, a scan or a watch has ended. */
  public static FailureStatus statusOf(CairnException failed) {
    return failed.status();
  }

  public CompletableFuture<GetResponse> get(GetRequest request, long nanos) {
    return send(
        Rpc.GET, route(request.getKey(), isStrong(request.getConsistency())), request, nanos);
  }

  public CompletableFuture<ExistsResponse> exists(ExistsRequest request, long nanos) {
    return send(
        Rpc.EXISTS, route(request.getKey(), isStrong(request.getConsistency())), request, nanos);
  }

  /**
   * Reads several keys. The answer has no header if it is joined from the answers of several calls.
   */
  public CompletableFuture<MultiGetResponse> multiGet(MultiGetRequest request, long nanos) {
    return new MultiGet<MultiGetResponse>(
            client,
            request.getKeysList().stream().map(ByteString::toByteArray).toList(),
            isStrong(request.getConsistency()),
            route -> request.toBuilder().clearKeys(),
            Function.identity(),
            nanos)
        .start(false);
  }

  public CompletableFuture<PageResponse> page(PageRequest request, long nanos) {
    return PageCalls.of(client, request, () -> request).within(nanos).start(false);
  }

  public CompletableFuture<PutResponse> put(PutRequest request, long nanos) {
    Write write = new Write(client, request.getWriteId());
    CompletableFuture<PutResponse> sent =
        write(
            Rpc.PUT,
            request.getKey(),
            write,
            request.getReturnFound() || request.hasCondition(),
            id -> request.toBuilder().setWriteId(id).build(),
            nanos);
    return request.getReturnFound()
        ? withFound(sent, write, it -> it.hasFound() || it.getNotMet())
        : sent;
  }

  public CompletableFuture<DeleteResponse> delete(DeleteRequest request, long nanos) {
    Write write = new Write(client, request.getWriteId());
    CompletableFuture<DeleteResponse> sent =
        write(
            Rpc.DELETE,
            request.getKey(),
            write,
            request.getReturnFound() || request.hasCondition(),
            id -> request.toBuilder().setWriteId(id).build(),
            nanos);
    return request.getReturnFound()
        ? withFound(sent, write, it -> it.hasFound() || it.getNotMet())
        : sent;
  }

  /**
   * Wraps a write that must return the key's previous value, which the protocol calls {@code
   * found}. The answer to a retry lacks the value that an earlier attempt found. The caller does
   * not know that the relay has retried, and would conclude that the key did not exist, so the call
   * fails instead.
   *
   * @param isComplete true for an answer that is right even after a retry: it has the previous
   *     value, or says that the write's condition was not met
   */
  @SuppressWarnings("FutureReturnValueIgnored") // the callbacks handle both endings
  private static <A> CompletableFuture<A> withFound(
      CompletableFuture<A> sent, Write write, Predicate<A> isComplete) {
    CompletableFuture<A> checked = new CompletableFuture<>();
    checked.whenComplete((answer, failure) -> sent.cancel(true));
    sent.whenComplete((answer, failure) -> {
      if (failure != null) {
        checked.completeExceptionally(failure);
      } else if (write.isRepeated() && !isComplete.test(answer)) {
        checked.completeExceptionally(CairnException.of(FOUND_IS_LOST, null));
      } else {
        checked.complete(answer);
      }
    });
    return checked;
  }

  public CompletableFuture<IncrementResponse> increment(IncrementRequest request, long nanos) {
    return write(
        Rpc.INCREMENT,
        request.getKey(),
        new Write(client, request.getWriteId()),
        /* returnsFound= */ false,
        id -> request.toBuilder().setWriteId(id).build(),
        nanos);
  }

  public CompletableFuture<SetExpiryResponse> setExpiry(SetExpiryRequest request, long nanos) {
    return write(
        Rpc.SET_EXPIRY,
        request.getKey(),
        new Write(client, request.getWriteId()),
        /* returnsFound= */ false,
        id -> request.toBuilder().setWriteId(id).build(),
        nanos);
  }

  public CompletableFuture<TxnResponse> txn(TxnRequest request, long nanos) {
    ByteString key = TxnKeys.deciding(request);
    return request.getWritesCount() == 0
        ? send(Rpc.TXN_READ, route(key, true), request, nanos)
        : write(
            Rpc.TXN,
            key,
            new Write(client, request.getWriteId()),
            request.getChecksCount() > 0,
            id -> request.toBuilder().setWriteId(id).build(),
            nanos);
  }

  /** Asks the leader of the range's first key. The answer names what that node has not cleared. */
  public CompletableFuture<ClearResponse> clear(
      io.cairn.v1.KeyRange range, Consistency level, long nanos) {
    ClearRequest request =
        ClearRequest.newBuilder().setRange(range).setConsistency(level).setPartial(true).build();
    return send(
        Rpc.CLEAR, Route.toShardOf(client, KeyRange.fromWire(range).start(), true), request, nanos);
  }

  private static boolean isStrong(Consistency level) {
    return ConsistencyLevel.fromWire(level) == ConsistencyLevel.STRONG;
  }

  private Route route(ByteString key, boolean toLeader) {
    return Route.toShardOf(client, key.toByteArray(), toLeader);
  }

  /**
   * Sends a request without a write id. A write of that kind, such as a clear, cannot be retried
   * after a timeout, so it is <i>patient</i>: it waits for a slow leader until the deadline.
   */
  private <Q, A> CompletableFuture<A> send(Rpc<Q, A, A> rpc, Route route, Q request, long nanos) {
    return new Call<>(client, rpc, route, null, id -> request, client.timer().nanoTime())
        .patient(rpc.retryRule() == RetryRule.WRITE_ONCE)
        .within(nanos)
        .start(false);
  }

  /**
   * Sends a write with a write id to the leader of the key's shard.
   *
   * @param returnsFound true if the answer may carry values that the write found. A retry could not
   *     recover them, so the call waits for a slow leader instead of trying again.
   */
  private <Q, A> CompletableFuture<A> write(
      Rpc<Q, A, A> rpc,
      ByteString key,
      Write write,
      boolean returnsFound,
      Function<WriteId, Q> request,
      long nanos) {

    return new Call<>(client, rpc, route(key, true), write, request, client.timer().nanoTime())
        .patient(returnsFound)
        .within(nanos)
        .start(false);
  }

  /**
   * Opens a scan. Its limit must not be negative.
   *
   * @param onHeader is called before the entries of each shard, on the thread that reads the scan.
   *     It gets the shard's header, and the key range and log offset at which the shard is read. An
   *     empty header is a keep-alive: the node is still at work.
   */
  public CloseableIterator<ScanEntry> scan(
      ScanRequest request, boolean keysOnly, BiConsumer<ResponseHeader, Seen> onHeader) {
    ScanRpc<?, ?, ScanEntry> rpc =
        keysOnly
            ? ScanRpc.KEYS.withItems(chunk -> entries(chunk.getKeysList()), ScanEntry::key)
            : ScanRpc.ENTRIES;
    return scan(
        request, rpc.relayed(request.getSeenList(), request.getMaxStalenessMillis()), onHeader);
  }

  private static List<ScanEntry> entries(List<ByteString> keys) {
    return keys.stream()
        .map(key -> new ScanEntry(Entry.newBuilder().setKey(key).build(), 0))
        .toList();
  }

  private <Q, A> CloseableIterator<ScanEntry> scan(
      ScanRequest request,
      ScanRpc<Q, A, ScanEntry> rpc,
      BiConsumer<ResponseHeader, Seen> onHeader) {
    ScanOptions options =
        new ScanOptions(
            KeyRange.fromWire(request.getRange()),
            request.getReverse(),
            request.getLimit(),
            ConsistencyLevel.fromWire(request.getConsistency()),
            request.getAfter().toByteArray(),
            request.getConsistency() == Consistency.CONSISTENCY_ONE_MOMENT);
    return new ResumingScan<>(
        client,
        rpc,
        options,
        chunk -> onHeader.accept(rpc.header().apply(chunk), rpc.read().apply(chunk)));
  }

  /**
   * Begins a call of {@code Moments/Hold}, which asks a leader to keep its part of a snapshot read
   * unchanged. The callbacks run on any thread, and must not wait.
   *
   * @param version a version of the metadata in which that node leads. If the shard map is older,
   *     this method waits for a refresh.
   * @throws CairnException if the node is not known
   */
  public RelayedHold hold(
      int nodeId,
      long version,
      HoldRequest request,
      Consumer<HoldResponse> onAnswer,
      Consumer<CairnException> onEnd)
      throws InterruptedException {
    ShardMap map = client.cluster().mapOrNull();
    if (map == null || map.version() < version) {
      client.cluster().awaitRefresh();
      map = client.cluster().mapOrNull();
    }
    Node node = map == null ? null : map.nodeOrNull(nodeId);
    if (node == null) {
      throw CairnException.of(Failures.unknownNode(nodeId), null);
    }
    node.reconnect();
    return new RelayedHold(client, node, request, onAnswer, onEnd);
  }

  /**
   * Begins a watch.
   *
   * @param onNews runs when there may be something to poll, on any thread; must not wait
   * @throws CairnException if the cursor is invalid
   */
  public Feed watch(WatchRequest request, Runnable onNews) {
    WatchStreams streams =
        new WatchStreams(client, WatchOptions.of(request), onNews, unreadChanges);
    streams.start();
    return new Feed(streams);
  }

  /**
   * A watch as one stream of messages. Its methods throw {@link CairnException} if it has failed.
   */
  public static final class Feed implements AutoCloseable {
    private final WatchStreams streams;

    private Feed(WatchStreams streams) {
      this.streams = streams;
    }

    /** True when no later change can be missed. Call it until then, before any other method. */
    public boolean hasBegun() {
      requireNodes();
      return streams.hasBegun();
    }

    public @Nullable WatchResponse pollOrNull() {
      WatchResponse message = streams.pollMessageOrNull();
      if (message == null) {
        requireNodes();
      }
      return message;
    }

    private void requireNodes() {
      FailureStatus lost = streams.lostOrNull();
      if (lost != null) {
        throw CairnException.of(lost, null);
      }
    }

    /**
     * Returns a message without changes, whose cursor is the position after the last message that
     * was polled.
     */
    public WatchResponse heartbeat(ResponseHeader header) {
      return streams.withPosition(WatchResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void close() {
      streams.close();
    }
  }

  /** Fails the calls under way. */
  @Override
  public void close() {
    client.close();
  }
}
