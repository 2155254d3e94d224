package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.client.ScanStream.Chunk;
import io.cairn.client.ScanStream.End;
import io.cairn.client.ScanStream.Event;
import io.cairn.client.internal.Failures;
import io.cairn.client.internal.Node;
import io.cairn.client.internal.Oversize;
import io.cairn.client.internal.Probe;
import io.cairn.client.internal.Rpc;
import io.cairn.client.internal.ScanRetries;
import io.cairn.client.internal.ShardMap;
import io.cairn.client.internal.SnapshotReadLeaders;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.Consistency;
import io.cairn.v1.Entry;
import io.cairn.v1.MomentPart;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.Seen;
import io.grpc.Metadata;
import io.grpc.Status;
import java.lang.ref.Cleaner;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A scan that the caller reads item by item. It has one stream at a time, from the node that has
 * the next keys, and the items arrive in messages called <i>chunks</i>. When that node has no more
 * of the range, it reports the remaining range, and the scan continues at another node. At most two
 * chunks wait here unread. The node sends the next one when the caller has read one.
 *
 * <p>A scan with a small limit needs no stream. It asks each shard for a {@linkplain ScanPages
 * page}.
 *
 * <p>If the stream breaks, another one is opened after the last item that the caller got, from
 * whichever node then serves the next keys. A snapshot read ({@code oneMoment} in the options)
 * fails instead, because no other node has its snapshot. A snapshot read over several shards first
 * opens a {@link SnapshotReadHandle}. The handle lists the snapshot's <i>parts</i>, each a key
 * range and the leader that holds it, and the scan reads them in order with one stream each.
 *
 * <p>A scan that the caller forgot to close ends when it is garbage collected. Until then it holds
 * two chunks and the stream's flow-control window (up to 8 MiB) in the client, and counts towards
 * its node's limit on scans.
 *
 * @param <Q> the request
 * @param <A> a chunk
 * @param <T> an item: an entry or a key
 */
final class ResumingScan<Q, A, T> implements CloseableIterator<T> {

  /** Limits the retries of a part of a snapshot read whose node has not answered yet. */
  private static final int PART_RETRIES = 5;

  private static final Cleaner CLEANER = Cleaner.create();

  private final ClientState client;
  private final ScanRpc<Q, A, T> rpc;
  private final ScanOptions options;
  private final ConsistencyLevel level;
  private final Consumer<A> onHeader;

  private final Current<Q, A, T> current = new Current<>();

  /** Null until the scan opens a stream or a snapshot. */
  private Cleaner.@Nullable Cleanable cleanup;

  /** Null if the scan reads streams. */
  private @Nullable ScanPages<T> pages;

  /** The part of the range that earlier nodes have not covered. */
  private KeyRange range;

  private @Nullable T next;
  private @Nullable T last;
  private long returned;

  /** For each key range that was read, the log position at which its shard served it. */
  private final List<Span> read = new ArrayList<>();

  /**
   * True once a snapshot read has received a chunk. Until then it may start over with another
   * snapshot.
   */
  private boolean hasSnapshot;

  private boolean finished;
  private @Nullable RuntimeException failed;

  private final ScanRetries retries;

  /** The node of the last failure. If it is asked again, it is told to reconnect first. */
  private @Nullable Node brokenNode;

  ResumingScan(ClientState client, ScanRpc<Q, A, T> rpc, ScanOptions options) {
    this(client, rpc, options, header -> {});
  }

  /**
   * @param onHeader takes the chunk that precedes the items of a shard, and each empty one with
   *     which the node says that it is still at work, on the reading thread
   */
  ResumingScan(
      ClientState client, ScanRpc<Q, A, T> rpc, ScanOptions options, Consumer<A> onHeader) {
    this.onHeader = onHeader;
    this.client = client;
    this.rpc = rpc;
    this.options = options;
    this.range = options.range();
    ConsistencyLevel asked = options.oneMoment() ? ConsistencyLevel.STRONG : options.level();
    this.level = asked == null ? client.options().defaultLevel() : asked;
    this.retries = new ScanRetries(client, isStrong());
    Function<Entry, T> toItem = PageCalls.canServe(options) ? rpc.ofPageOrNull() : null;
    pages =
        toItem == null
            ? null
            : new ScanPages<>(client, toItem, this::pageRequest, () -> seen(map()));
  }

  /**
   * Holds the open stream and snapshot, for the cleaner. The stream must not refer to the scan:
   * gRPC refers to the stream, so the scan could then never be garbage collected.
   */
  private static final class Current<Q, A, T> {
    private @Nullable ScanStream<Q, A, T> stream;
    private volatile @Nullable SnapshotReadHandle snapshot;

    synchronized void closeAll() {
      close();
      SnapshotReadHandle open = snapshot;
      snapshot = null;
      if (open != null) {
        open.close();
      }
    }

    synchronized void set(ScanStream<Q, A, T> opened) {
      stream = opened;
    }

    synchronized void close() { // the cleaner may run it while the scan is being closed
      if (stream != null) {
        stream.cancel();
        stream = null;
      }
    }
  }

  /** The key after which the scan continues. */
  private ByteString after() {
    T item = last;
    return ByteString.copyFrom(item == null ? options.after() : rpc.key().apply(item));
  }

  /** Returns the limit for the next request; 0 for no limit. */
  private long itemsLeft() {
    return options.limit() == 0 ? 0 : options.limit() - returned;
  }

  @Override
  public boolean hasNext() {
    if (failed != null) {
      throw failed; // again, so that the caller never mistakes the scan for complete
    }
    try {
      while (next == null && !finished) {
        advance();
      }
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
    return next != null;
  }

  private void advance() throws InterruptedException {
    SnapshotReadHandle snapshot = current.snapshot;
    if ((options.limit() > 0 && returned >= options.limit())
        || (snapshot != null && !snapshot.hasPart())) {
      close();
    } else if (pages != null) {
      step(pages);
    } else if (current.stream == null) {
      open();
    } else {
      step(current.stream);
    }
  }

  private void step(ScanPages<T> source) throws InterruptedException {
    next = source.nextOrNull();
    if (next == null && source.isAtLastPage()) {
      close();
    } else if (next == null) {
      takePage(source);
    }
  }

  /**
   * Asks for the first page without blocking, so that no thread has to wait for it.
   *
   * @return null if the scan reads streams
   */
  @Nullable CompletableFuture<PageResponse> askAheadOrNull() {
    return pages == null ? null : pages.ask(false);
  }

  private PageRequest pageRequest() {
    return PageRequest.newBuilder()
        .setRange(range.toWire())
        .setReverse(options.reverse())
        .setLimit((int) itemsLeft())
        .setConsistency(level.toWire())
        .setAfter(after())
        .setMaxStalenessMillis(client.maxStalenessMillis(level))
        .setKeysOnly(rpc.keysOnly())
        .build();
  }

  private void takePage(ScanPages<T> source) throws InterruptedException {
    try {
      PageResponse answer = source.take();
      range = answer.hasRest() ? KeyRange.fromWire(answer.getRest()) : range;
      if (answer.hasRead()) {
        read.add(Positions.span(answer.getRead()));
      }
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof CairnException refused && PageCalls.needsStream(refused))) {
        throw fail(e);
      }
      pages = null;
    }
  }

  @Override
  public T next() {
    T item = hasNext() ? next : null;
    if (item == null) {
      throw new NoSuchElementException("The scan is at its end.");
    }
    next = null;
    last = item;
    returned++;
    return item;
  }

  /**
   * Returns the log positions at which the scan has read its keys, so that a transaction can check
   * for later changes. A part that was resumed has the position of its last stream.
   */
  Frontier read() {
    return read.stream()
        .map(span -> Frontier.of(List.of(span)))
        .reduce(Frontier.EMPTY, Frontier::with);
  }

  private void open() throws InterruptedException {
    client.callbacks().requireMayBlock();
    if (cleanup == null) {
      cleanup = CLEANER.register(this, current::closeAll);
    }
    retries.beginWaiting();
    if (client.isClosed()) {
      throw fail(Failures.closedMeanwhile(), null);
    }
    SnapshotReadHandle snapshot = current.snapshot;
    if (snapshot != null) {
      openPart(snapshot);
      return;
    }
    ShardMap map = map();
    FailureStatus tooLarge = Oversize.refusalOrNull(request(map), client.cluster());
    if (tooLarge != null) {
      throw fail(tooLarge, null);
    }
    int shard = nextShard(map);
    Node node =
        isStrong()
            ? map.leaderOrNull(shard)
            : client.nodes().replica(map, shard, retries.failures());
    if (node == null) {
      onBroken(null, Failures.noLeader(shard), null);
      return;
    }
    // A snapshot read of a single shard is an ordinary stream. One of several shards needs all
    // their leaders. If the client reaches one of them only through a node that forwards, that node
    // takes the snapshot, and sends all parts on one stream.
    boolean hasParts = options.oneMoment() && shard != lastShard(map);
    SnapshotReadLeaders leaders =
        hasParts ? new SnapshotReadLeaders(client, map, range.start(), range.end()) : null;
    node = leaders == null ? client.wayTo(node) : leaders.way(node);
    if (node.equals(brokenNode)) {
      node.reconnect();
    }
    if (leaders == null || node.forwards()) {
      openStream(node, request(map));
    } else {
      takeSnapshot(node, leaders);
    }
  }

  /**
   * Asks the node for a snapshot of several shards. Leaders that were not heard from lately are
   * probed first, because the scan cannot change its path once it has begun.
   */
  private void takeSnapshot(Node node, SnapshotReadLeaders leaders) throws InterruptedException {
    Probe lost = leaders.lostProbeOrNull(Math.min(retries.leftNanos(), retries.attemptNanos()));
    FailureStatus failure;
    if (lost == null) {
      SnapshotReadHandle snapshot =
          new SnapshotReadHandle(node, client.principal(), options, rpc.keysOnly());
      current.snapshot = snapshot;
      failure = snapshot.takeOrRefuse(retries.attemptNanos(), retries.leftNanos());
    } else {
      failure = lost.lossOrNull();
    }
    if (failure != null) {
      if (failure.failure() == Failure.DEADLINE_EXCEEDED) {
        retries.onTimeout();
      }
      onBroken(lost == null ? node : lost.node(), failure, null);
    }
  }

  private void openPart(SnapshotReadHandle snapshot) throws InterruptedException {
    MomentPart part = snapshot.part();
    if (map().nodeOrNull(part.getNodeId()) == null) {
      client.cluster().awaitRefresh();
    }
    Node node = map().nodeOrNull(part.getNodeId());
    if (node == null) {
      onBroken(null, Failures.unknownNode(part.getNodeId()), null);
      return;
    }
    node.reconnect();
    openStream(node, rpc.request().apply(rest(part.getRange()).setMoment(snapshot.id()).build()));
  }

  private void openStream(Node node, Q request) {
    ScanStream<Q, A, T> stream = new ScanStream<>(node, rpc, request);
    current.set(stream);
    stream.open(request, client.principal());
  }

  /** Returns the shard that has the next keys. */
  private int nextShard(ShardMap map) {
    byte[] from = PageCalls.from(range, after().toByteArray(), options.reverse());
    return options.reverse() ? map.shardBefore(from) : map.shardOf(from);
  }

  private int lastShard(ShardMap map) {
    return options.reverse() ? map.shardOf(range.start()) : map.shardBefore(range.end());
  }

  private Q request(ShardMap map) {
    ScanRequest.Builder rest = rest(range.toWire()).setAfter(after());
    if (level == ConsistencyLevel.SESSION) {
      rest.addAllSeen(seen(map));
    }
    return rpc.request().apply(rest.build());
  }

  /** Returns how far the client has seen the keys that are left, for a SESSION read. */
  private List<Seen> seen(ShardMap map) {
    KeySelection.Range keys = new KeySelection.Range(Key.of(range.start()), Key.of(range.end()));
    return map.seen(KeySelection.of(List.of(keys)));
  }

  /** Begins the request for the items that are still wanted of these keys. */
  private ScanRequest.Builder rest(io.cairn.v1.KeyRange keys) {
    return ScanRequest.newBuilder()
        .setRange(keys)
        .setReverse(options.reverse())
        .setLimit(itemsLeft())
        .setConsistency(options.oneMoment() ? Consistency.CONSISTENCY_ONE_MOMENT : level.toWire())
        .setMaxStalenessMillis(client.maxStalenessMillis(level))
        .setPartial(true);
  }

  boolean isStrong() {
    return level == ConsistencyLevel.STRONG;
  }

  ShardMap map() {
    ShardMap known = client.cluster().mapOrNull();
    if (known != null) {
      return known;
    }
    CompletableFuture<ShardMap> learned = new CompletableFuture<>();
    client
        .cluster()
        .learn(
            client.options().deadline().toNanos(),
            learned::complete,
            status -> learned.completeExceptionally(CairnException.of(status, null)));
    try {
      return learned.get();
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (ExecutionException e) {
      throw fail(e);
    }
  }

  /** Takes the next item, or waits until something arrives. */
  private void step(ScanStream<Q, A, T> stream) throws InterruptedException {
    next = stream.peek();
    if (next == null) {
      takeEvent(stream);
    } else {
      stream.taken++;
    }
  }

  private void takeEvent(ScanStream<Q, A, T> open) throws InterruptedException {
    retries.beginWaiting();
    // Wait for the whole deadline instead of one attempt's time in two cases: a snapshot read has
    // begun, so no other node could continue it; or a node that forwards is still taking the
    // snapshot, and sends nothing meanwhile.
    boolean isPatient = hasSnapshot || (options.oneMoment() && open.node.forwards());
    Event event =
        open.events.poll(
            isPatient ? client.options().deadline().toNanos() : retries.attemptNanos(),
            TimeUnit.NANOSECONDS);
    switch (event) {
      case null -> {
        retries.onTimeout();
        onBroken(open, Status.DEADLINE_EXCEEDED, new Metadata());
      }
      case Chunk chunk -> onChunk(open, chunk);
      case End end -> {
        if (end.status().isOk()) {
          onEnd(open);
        } else {
          onBroken(open, end.status(), end.trailers());
        }
      }
    }
  }

  /** The node has no more of the range. */
  private void onEnd(ScanStream<Q, A, T> open) {
    current.close();
    retries.onProgress();
    KeyRange rest = open.rest;
    SnapshotReadHandle snapshot = current.snapshot;
    if (snapshot != null) {
      snapshot.onPartRead();
    } else if (rest == null) {
      finished = true;
    } else {
      range = rest;
    }
  }

  @SuppressWarnings("unchecked") // a chunk comes from the listener of the same type
  private void onChunk(ScanStream<Q, A, T> open, Chunk chunk) throws InterruptedException {
    A message = (A) chunk.message();
    ResponseHeader header = rpc.header().apply(message);
    if (!client.cluster().accepts(header, open.node, false)) {
      onBroken(open.node, client.cluster().foreign(), null);
      return;
    }
    if (header.getEpoch() > 0) { // the chunk has a shard's header
      // Note the log position at which the shard is read: in the client's session, so that later
      // SESSION reads are no older, and for read().
      Seen part = rpc.read().apply(message);
      map().saw(header, List.of(Rpc.servedAt(header, part)));
      read.add(Positions.span(part));
      onHeader.accept(message);
    }
    open.rest = rpc.rest().apply(message);
    open.items = rpc.items().apply(message);
    open.taken = 0;
    // Only items count as progress. Every new stream sends a header, and may send empty keep-alive
    // chunks. If those counted, a scan whose streams keep breaking would never give up.
    if (!open.items.isEmpty()) {
      retries.onProgress();
    } else if (open.hasAnswered && header.getEpoch() == 0 && open.rest == null) {
      onHeader.accept(message); // a keep-alive
    }
    open.hasAnswered = true;
    hasSnapshot = options.oneMoment();
    SnapshotReadHandle snapshot = current.snapshot;
    if (snapshot != null) {
      snapshot.onChunk();
    }
    open.call.request(1);
  }

  private void onBroken(ScanStream<Q, A, T> broken, Status status, Metadata trailers)
      throws InterruptedException {
    onBroken(broken.node, Failures.read(status, trailers, broken.node.name()), status.getCause());
  }

  /** Waits before another stream is opened. Throws if the scan has failed for good. */
  private void onBroken(@Nullable Node node, FailureStatus failure, @Nullable Throwable cause)
      throws InterruptedException {
    // Before a snapshot read has delivered a chunk, it can start over like any scan. Afterwards it
    // can only ask again for a part whose stream has not answered yet: the node may be busy or not
    // connected, and still hold that part. A part that breaks halfway ends the scan.
    boolean isUnread = current.stream == null || !current.stream.hasAnswered;
    boolean mayAskAgain =
        !hasSnapshot
            || (isUnread
                && (retries.failures() < PART_RETRIES || failure.failure() == Failure.OVERLOADED));
    if (hasSnapshot) {
      current.close();
    } else {
      current.closeAll();
    }
    brokenNode = node;
    if (client.isClosed()) {
      throw fail(Failures.closedMeanwhile(), cause);
    }
    boolean isTemporary =
        failure.failure().isRetryable()
            || failure.failure() == Failure.OTHER_CLUSTER
            || (failure.failure() == Failure.MOMENT_LOST && !hasSnapshot);
    if (isTemporary && !mayAskAgain) {
      throw fail(FailureStatus.snapshotLost(failure.message()), cause);
    }
    if (!retries.awaitNext(node, failure, isTemporary)) {
      FailureStatus told = retries.withStory(failure);
      throw fail(
          isTemporary && hasSnapshot ? FailureStatus.snapshotLost(told.message()) : told, cause);
    }
  }

  private CairnException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return fail(
        FailureStatus.ofRead(
            Failure.CANCELLED, "The thread was interrupted while it waited for the scan."),
        e);
  }

  private RuntimeException fail(ExecutionException ofCall) {
    close();
    RuntimeException thrown = CairnClient.thrownBy(ofCall);
    thrown.fillInStackTrace(); // shows the caller's stack instead of the event loop's
    failed = thrown;
    return thrown;
  }

  private CairnException fail(FailureStatus failure, @Nullable Throwable cause) {
    close();
    CairnException exception = CairnException.of(failure, cause);
    failed = exception;
    return exception;
  }

  @Override
  public void close() {
    finished = true;
    next = null;
    if (pages != null) {
      pages.cancel();
    }
    if (cleanup != null) {
      cleanup.clean();
    }
  }
}
