package io.cairn.client;

import com.google.common.collect.Lists;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Node;
import io.cairn.client.internal.Oversize;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.client.internal.ShardMap;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.OptionalValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads several keys. The values have the order of the keys, whichever nodes they are on.
 *
 * <p>The keys are split into parts, one for each node that must be asked. Each part is a {@link
 * Call}. If a node no longer leads all shards of its part, the part is replaced by one call for
 * each shard, which looks up that shard's leader. A part whose values do not fit into one answer is
 * replaced by smaller parts too.
 *
 * <p>The client limits its outstanding calls: {@code enter} takes a slot, and {@code leave} gives
 * it back. Reads that any replica may answer have slots of their own, which the argument {@code
 * !toLeaders} selects. The multi-get holds one slot until it has sent its parts, and only that step
 * can be refused. Each part then holds a slot until it ends.
 *
 * @param <R> the result, which is made from the joined answers of all parts
 */
final class MultiGet<R> extends CompletableFuture<R> {

  /** A node reads a whole answer's worth before it refuses one, so halving would waste too much. */
  private static final int PARTS_IF_TOO_LARGE = 8;

  private final ClientState client;

  /** True if only leaders may answer, as for a STRONG read. */
  private final boolean toLeaders;

  private final List<byte[]> keys;
  private final Function<Route, MultiGetRequest.Builder> request;
  private final Function<MultiGetResponse, R> result;
  private final long startNanos;
  private final long timeoutNanos;

  /** The values that have arrived, at the indexes of their keys. */
  private final OptionalValue[] values; // guarded by this

  /**
   * The answer being built. It collects the log positions at which the parts were read, and gets a
   * header only if a single part has read all keys.
   */
  private final MultiGetResponse.Builder joined = MultiGetResponse.newBuilder(); // guarded by this

  private final List<CompletableFuture<?>> parts = new ArrayList<>(); // guarded by this

  /** The number of parts that have not ended. */
  private int outstanding; // guarded by this

  private @Nullable Throwable failure; // guarded by this

  /** False for a forwarded call, whose joined answer must fit into one message anyway. */
  private boolean exceedsMessages;

  /**
   * @param keys not copied
   * @param request makes the request of a part, without its keys
   */
  MultiGet(
      ClientState client,
      List<byte[]> keys,
      boolean toLeaders,
      Function<Route, MultiGetRequest.Builder> request,
      Function<MultiGetResponse, R> result,
      long timeoutNanos) {
    this.client = client;
    this.toLeaders = toLeaders;
    this.keys = keys;
    this.request = request;
    this.result = result;
    this.startNanos = client.timer().nanoTime();
    this.timeoutNanos = timeoutNanos;
    this.values = new OptionalValue[keys.size()];
  }

  static MultiGet<List<@Nullable VersionedValue>> of(
      ClientState client, List<byte[]> keys, ConsistencyLevel level) {
    MultiGet<List<@Nullable VersionedValue>> call =
        new MultiGet<>(
            client,
            keys.stream().map(byte[]::clone).toList(),
            level == ConsistencyLevel.STRONG,
            route ->
                MultiGetRequest.newBuilder()
                    .setConsistency(level.toWire())
                    .addAllSeen(client.seen(level, route))
                    .setMaxStalenessMillis(client.maxStalenessMillis(level)),
            Results::fromWire,
            client.options().deadline().toNanos());
    call.exceedsMessages = true;
    return call;
  }

  /**
   * Starts the call, or fails it if the client has too many under way.
   *
   * @param mayWait true if the thread may wait for a free slot
   */
  CompletableFuture<R> start(boolean mayWait) {
    FailureStatus refusal = client.enterOrRefuse(!toLeaders, mayWait);
    ShardMap map = client.cluster().mapOrNull();
    if (refusal != null) {
      refuse(refusal);
    } else if (map == null || hasTooMany(map)) { // an operator may have raised the limit
      client.cluster().learn(timeoutNanos, this::sendToNodes, this::refuse);
    } else {
      sendToNodes(map);
    }
    return this;
  }

  private void refuse(FailureStatus status) {
    client.leave(!toLeaders);
    completeExceptionally(CairnException.of(status, null));
  }

  /**
   * True if there are more keys than one request may have. The client checks this because each node
   * sees only its part, so the limit would otherwise depend on where the leaders are.
   */
  private boolean hasTooMany(ShardMap map) {
    int limit = map.limits().getMaxKeysPerRequest();
    return limit > 0 && keys.size() > limit;
  }

  private void sendToNodes(ShardMap map) {
    if (hasTooMany(map)) {
      String fact = "The request asks for " + keys.size() + " keys";
      refuse(
          Oversize.beyond(
              Failure.TOO_MANY_KEYS, fact, keys.size(), map.limits().getMaxKeysPerRequest()));
      return;
    }
    if (keys.isEmpty()) {
      finish();
    } else {
      Map<@Nullable Node, List<Integer>> byNode = new LinkedHashMap<>();
      for (int i = 0; i < keys.size(); i++) {
        int shard = map.shardOf(keys.get(i));
        Node node = toLeaders ? map.leaderOrNull(shard) : client.nodes().replica(map, shard, 0);
        byNode.computeIfAbsent(node, _ -> new ArrayList<>()).add(i);
      }
      send(byNode.values());
    }
    client.leave(!toLeaders); // its parts are counted now
  }

  /**
   * @param groups for each part, the indexes of its keys
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void send(Collection<List<Integer>> groups) {
    synchronized (this) {
      outstanding += groups.size();
    }
    for (List<Integer> group : groups) {
      List<byte[]> asked = group.stream().map(keys::get).toList();
      Route route = Route.toShardsOf(client, asked, toLeaders);
      Call<MultiGetRequest, ?, MultiGetResponse> part =
          new Call<>(client, Rpc.MULTI_GET, route, null, id -> request(asked, route), startNanos);
      synchronized (this) {
        parts.add(part);
      }
      client.enter(!toLeaders);
      part.whenComplete((found, error) -> onPart(group, found, error));
      if (isCancelled()) {
        part.cancel(true);
      }
      part.within(timeoutNanos).begin();
    }
  }

  private MultiGetRequest request(List<byte[]> asked, Route route) {
    MultiGetRequest.Builder part = request.apply(route);
    asked.forEach(key -> part.addKeys(UnsafeByteOperations.unsafeWrap(key)));
    return part.build();
  }

  private void onPart(List<Integer> group, MultiGetResponse found, @Nullable Throwable error) {
    Collection<List<Integer>> smaller =
        error instanceof CairnException failed && !isDone()
            ? divided(group, failed.reason())
            : List.of();
    if (smaller.size() > 1) {
      send(smaller);
    }
    boolean last;
    synchronized (this) {
      if (error == null) {
        IntStream.range(0, group.size()).forEach(i -> values[group.get(i)] = found.getValues(i));
        joined.addAllSeen(found.getSeenList());
        if (group.size() == keys.size()) {
          joined.setHeader(found.getHeader());
        }
      } else if (smaller.size() <= 1 && failure == null) {
        failure = error;
      }
      outstanding--;
      last = outstanding == 0;
    }
    if (last) {
      finish();
    }
  }

  /** Returns the parts that may overcome a failure; fewer than two if there are none. */
  private Collection<List<Integer>> divided(List<Integer> group, Failure reason) {
    if (reason == Failure.ANSWER_TOO_LARGE && exceedsMessages) {
      return Lists.partition(group, Math.ceilDiv(group.size(), PARTS_IF_TOO_LARGE));
    }
    return reason == Failure.NOT_LEADER ? byShard(group) : List.of();
  }

  private Collection<List<Integer>> byShard(List<Integer> group) {
    ShardMap map = client.cluster().mapOrNull();
    Map<Integer, List<Integer>> byShard = new LinkedHashMap<>();
    for (int i : group) {
      int shard = map == null ? 0 : map.shardOf(keys.get(i));
      byShard.computeIfAbsent(shard, _ -> new ArrayList<>()).add(i);
    }
    return byShard.values();
  }

  private void finish() {
    Throwable failed;
    MultiGetResponse found;
    synchronized (this) {
      failed = failure;
      found = (failed == null ? joined.addAllValues(Arrays.asList(values)) : joined).build();
    }
    if (failed == null) {
      complete(result.apply(found));
    } else {
      completeExceptionally(failed);
    }
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean cancelled = super.cancel(mayInterruptIfRunning);
    List<CompletableFuture<?>> all;
    synchronized (this) {
      all = List.copyOf(parts);
    }
    all.forEach(part -> part.cancel(mayInterruptIfRunning));
    return cancelled;
  }
}
