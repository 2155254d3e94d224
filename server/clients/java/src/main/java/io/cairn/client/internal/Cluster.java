package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ResponseHeader;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that the client talks to, and its shard map. Any node can describe the map. It is
 * fetched before the first call that needs it, and again when a call finds that it is wrong: one
 * fetch at a time, with a pause before the next. Thread-safe.
 *
 * <p>A client stays with the first cluster that it meets and ignores the answers of nodes of other
 * clusters. There is one exception. If the cluster has a single node and this node describes
 * another cluster, because its data directory was emptied, the client starts again with that one.
 *
 * <p>Clusters of the same name differ only in the random id in their descriptions. The first node
 * that the client meets may be a stray node of another such cluster, which has no controller. So
 * the client commits itself to an id only when it has seen that id together with a controller.
 */
public final class Cluster implements AutoCloseable {

  static final long FETCH_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The capability that nodes announce from release 0.5 on. */
  private static final String CAPABILITY_OF_0_5 = "SET_EXPIRY";

  private final Nodes nodes;
  private final Timer timer;
  private final Supplier<Call<?, ?, DescribeResponse>> describe;
  private final Consumer<ShardMap> onMap;

  private volatile @Nullable ShardMap map;

  /** A sentence about the last node that belonged to another cluster, for error messages. */
  private volatile @Nullable String foreigner;

  private @Nullable CompletableFuture<ShardMap> fetching; // guarded by this

  /** The random id of the cluster that the client talks to; empty until a node has reported one. */
  private String randomId = ""; // guarded by this

  private boolean hasSeenController; // guarded by this
  private long nextFetchNanos; // guarded by this
  private boolean closed; // guarded by this

  /**
   * Creates the state of a client that has not contacted any node yet.
   *
   * @param describe asks any node to describe the cluster
   * @param onMap called with the newest map after each fetch
   */
  Cluster(
      Nodes nodes,
      Timer timer,
      Supplier<Call<?, ?, DescribeResponse>> describe,
      Consumer<ShardMap> onMap) {
    this.nodes = nodes;
    this.timer = timer;
    this.describe = describe;
    this.onMap = onMap;
    this.nextFetchNanos = timer.nanoTime();
  }

  /** The newest shard map; null before the first fetch. */
  public @Nullable ShardMap mapOrNull() {
    return map;
  }

  /**
   * Fetches the shard map and passes it to {@code then}. Calls {@code otherwise} if the fetch fails
   * or times out.
   *
   * @param nanos the longest time to wait
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  public void learn(long nanos, Consumer<ShardMap> then, Consumer<FailureStatus> otherwise) {
    CompletableFuture<ShardMap> mine = fetch().copy(); // others may wait longer for the same fetch
    if (!mine.isDone()) {
      timer.schedule(() -> mine.completeExceptionally(tooLate()), nanos);
    }
    mine.whenComplete((fetched, error) -> {
      if (error == null) {
        then.accept(fetched);
      } else {
        otherwise.accept(noMap(error));
      }
    });
  }

  /** The failure of a fetch. */
  private static final class NoMapException extends Exception {
    private static final long serialVersionUID = 1L;

    private final Failure reason;

    NoMapException(Failure reason, @Nullable String message) {
      super(message, null, false, false);
      this.reason = reason;
    }
  }

  private static NoMapException tooLate() {
    return new NoMapException(
        Failure.DEADLINE_EXCEEDED, "No node described its cluster within the deadline.");
  }

  private static NoMapException closedMeanwhile() {
    return new NoMapException(Failure.CLIENT_CLOSED, Failures.closedMeanwhile().message());
  }

  private static FailureStatus noMap(Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    return FailureStatus.ofRead(
        cause instanceof NoMapException known ? known.reason : Failure.INTERNAL,
        String.valueOf((cause == null ? error : cause).getMessage()));
  }

  /** Fetches the map in the background. */
  @SuppressWarnings("FutureReturnValueIgnored") // calls that need the map are told by onMap
  public void refresh() {
    fetch();
  }

  /** Fetches the map, and waits a second at most. After a failure the old map stays in use. */
  public void awaitRefresh() throws InterruptedException {
    try {
      var unusedMap = fetch().get(1, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      // The old map may still be right.
    }
  }

  /** Fetches the shard map, or joins the fetch that is under way. */
  public CompletableFuture<ShardMap> fetch() {
    CompletableFuture<ShardMap> mine = new CompletableFuture<>();
    long pauseNanos;
    synchronized (this) {
      if (fetching != null) {
        return fetching;
      }
      if (closed) {
        mine.completeExceptionally(closedMeanwhile());
        return mine;
      }
      fetching = mine;
      pauseNanos = nextFetchNanos - timer.nanoTime();
    }
    if (pauseNanos > 0) {
      timer.schedule(() -> fetch(mine), pauseNanos);
    } else {
      fetch(mine);
    }
    return mine;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void fetch(CompletableFuture<ShardMap> mine) {
    Call<?, ?, DescribeResponse> call = describe.get();
    call.whenComplete((answer, error) -> {
      ShardMap fetched = error == null ? adopt(answer, call.answeredBy()) : null;
      synchronized (this) {
        fetching = null;
        nextFetchNanos = timer.nanoTime() + FETCH_PAUSE_NANOS;
      }
      if (fetched == null) {
        mine.completeExceptionally(new NoMapException(call.failedFor(), error.getMessage()));
      } else {
        mine.complete(fetched);
        onMap.accept(Objects.requireNonNull(map)); // another fetch may have overtaken this one
      }
    });
  }

  /**
   * Builds the shard map from a node's description of the cluster, unless the client knows a newer
   * one.
   */
  private synchronized ShardMap adopt(DescribeResponse answer, Node from) {
    ShardMap known = map;
    if (known != null
        && (!known.clusterId().equals(answer.getHeader().getClusterId()) || hasOtherId(answer))) {
      known = null; // the client starts again with another cluster
      randomId = "";
      hasSeenController = false;
    }
    if (!answer.getRandomId().isEmpty()) {
      randomId = answer.getRandomId();
      hasSeenController |= answer.getController() != 0;
    }
    if (known != null) {
      foreigner = null;
      if (answer.getVersion() < known.version()) {
        known.saw(answer); // the node lags behind
        return known;
      }
    }
    Map<Integer, String> addresses = new LinkedHashMap<>();
    int fromId = 0;
    for (NodeDescription node : answer.getNodesList()) {
      addresses.put(node.getNodeId(), node.getClientAddress());
      if (answer.getNodesCount() == 1
          || answer.getHeader().getNodeId().equals(Integer.toString(node.getNodeId()))) {
        fromId = node.getNodeId();
      }
    }
    ShardMap adopted = new ShardMap(answer, nodes.adopt(addresses, from, fromId), known);
    map = adopted;
    return adopted;
  }

  private synchronized boolean hasOtherId(DescribeResponse answer) {
    return !randomId.isEmpty()
        && !answer.getRandomId().isEmpty()
        && !randomId.equals(answer.getRandomId());
  }

  /**
   * Returns why the client cannot use the node that has sent this description, or null if it can.
   * Such a node would skip the fields that it does not know, such as the condition of a put.
   */
  static @Nullable FailureStatus tooOldOrNull(DescribeResponse answer, Node from) {
    return answer.getCapabilitiesList().contains(CAPABILITY_OF_0_5)
        ? null
        : FailureStatus.ofRead(
            Failure.UNIMPLEMENTED,
            from.name() + " is older than Cairn 0.5: upgrade the cluster before its clients.");
  }

  /** Returns false if the description is that of another cluster with the same name. */
  synchronized boolean accepts(DescribeResponse answer, Node from) {
    ShardMap known = map;
    if (known == null
        || !hasOtherId(answer)
        || known.isOnlyNode(from)
        || (!hasSeenController && answer.getController() != 0)) {
      return true;
    }
    foreigner =
        from.name()
            + " belongs to another cluster of the same name: give the client endpoints of one"
            + " cluster, or make a new client if the cluster was founded anew.";
    return false;
  }

  /**
   * Returns false if an answer must be ignored because the node belongs to another cluster. Fetches
   * the map if the header shows that it is outdated.
   *
   * @param description true if the answer describes the node's cluster
   */
  public boolean accepts(ResponseHeader header, Node from, boolean description) {
    ShardMap known = map;
    String clusterId = header.getClusterId();
    if (known == null || clusterId.isEmpty()) {
      return true;
    }
    if (known.clusterId().equals(clusterId)) {
      if (known.isOlderThan(header.getShard(), header.getEpoch())) {
        refresh();
      }
      return true;
    }
    if (description && known.isOnlyNode(from)) {
      return true;
    }
    foreigner =
        from.name()
            + " belongs to cluster "
            + clusterId
            + ", but this client talks to cluster "
            + known.clusterId()
            + ": give it endpoints of one cluster.";
    return false;
  }

  /** Error text about a node that turned out to belong to another cluster; null if none did. */
  public @Nullable String foreignerOrNull() {
    return foreigner;
  }

  /** The failure to report when the answer came from a node of another cluster. */
  public FailureStatus foreign() {
    return FailureStatus.ofRead(Failure.OTHER_CLUSTER, String.valueOf(foreigner));
  }

  @Override
  public void close() {
    CompletableFuture<ShardMap> waitedFor;
    synchronized (this) {
      closed = true;
      waitedFor = fetching;
    }
    if (waitedFor != null) { // the closed timer will not complete it
      waitedFor.completeExceptionally(closedMeanwhile());
    }
  }
}
