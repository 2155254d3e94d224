package io.cairn.compare.cairn;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.Condition;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.VersionedValue;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.compare.client.Call;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.compare.client.WatchedPuts;
import io.cairn.compare.client.Ycsb;
import io.cairn.v1.DescribeResponse;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Cairn with the defaults of its client, which finds the leader by itself. The variant "unary"
 * makes one gRPC call for each operation. Any other variant uses the client's default, a stream.
 */
public final class CairnTarget implements Target {
  private final CairnClient client;
  private final List<String> endpoints;
  private final WatchedPuts watched = new WatchedPuts();
  private @Nullable Watch watch;

  private CairnTarget(List<String> endpoints, String variant) {
    this.endpoints = endpoints;
    this.client =
        CairnClient.builder()
            .endpoints(String.join(",", endpoints))
            .pipelining(!variant.equals("unary"))
            .build();
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, CairnTarget::new);
  }

  @Override
  public Call call(Operation operation) {
    AsyncCairnClient async = client.async();
    return switch (operation) {
      case YCSB_A, YCSB_B, YCSB_C ->
          Ycsb.mix(operation, call(Operation.STRONG_GET), call(Operation.STRONG_PUT));
      case STRONG_PUT -> put(async, ConsistencyLevel.STRONG);
      case EVENTUAL_PUT -> put(async, ConsistencyLevel.EVENTUAL);
      case CONDITIONAL_PUT ->
          (key, value, answer) ->
              answer.from(
                  async.putIf(key, value, Condition.value(value)),
                  written -> written != null && written.done());
      case TRANSACT ->
          (key, value, answer) ->
              answer.from(transact(async, List.of(key), value), result -> result != null);
      case TRANSFER ->
          (key, value, answer) ->
              answer.from(
                  transact(async, List.of(key, Operation.counterpart(key)), value),
                  result -> result != null);
      case PUT_TWO -> putTwo(async);
      case INCREMENT ->
          (key, value, answer) ->
              answer.from(async.increment(Operation.counter(key), 1), sum -> sum != null);
      case WATCHED_PUT -> {
        if (watch == null) {
          watch =
              client.watch(
                  WatchOptions.all(),
                  batch -> batch.changes().forEach(change -> watched.onChange(change.key())));
        }
        yield watched.call(put(async, ConsistencyLevel.STRONG));
      }
      case STRONG_GET -> get(async, ConsistencyLevel.STRONG);
      case EVENTUAL_GET -> get(async, ConsistencyLevel.EVENTUAL);
    };
  }

  private static Call put(AsyncCairnClient async, ConsistencyLevel level) {
    return (key, value, answer) ->
        answer.from(async.put(key, value, level), version -> version != null);
  }

  /** The second key is a neighbour of the previous call's key, so the two calls do not conflict. */
  private static Call putTwo(AsyncCairnClient async) {
    AtomicReference<byte[]> neighbour = new AtomicReference<>(new byte[1]);
    return (key, value, answer) -> {
      byte[] second = neighbour.getAndSet(Arrays.copyOf(key, key.length + 1));
      answer.from(
          async.txn(new Txn().put(key, value).put(second, value)),
          result -> result != null && result.done());
    };
  }

  /** Does the same as {@link CairnClient#transact}, but blocks no thread. */
  private static CompletableFuture<TxnResult> transact(
      AsyncCairnClient async, List<byte[]> keys, byte[] value) {
    List<CompletableFuture<@Nullable VersionedValue>> reads =
        keys.stream().map(key -> async.get(key, ConsistencyLevel.STRONG)).toList();
    return CompletableFuture.allOf(reads.toArray(new CompletableFuture<?>[0]))
        .thenCompose(
            all -> {
              Txn txn = new Txn();
              for (int i = 0; i < keys.size(); i++) {
                VersionedValue found = reads.get(i).join();
                byte[] key = keys.get(i);
                txn.check(
                        key,
                        found == null ? Condition.absent() : Condition.version(found.version()))
                    .put(key, value);
              }
              return async.txn(txn);
            })
        .thenCompose(
            result ->
                result.done()
                    ? CompletableFuture.completedFuture(result)
                    : transact(async, keys, value));
  }

  private static Call get(AsyncCairnClient async, ConsistencyLevel level) {
    return (key, value, answer) -> answer.from(async.get(key, level), found -> found != null);
  }

  @Override
  public void endLoad() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }

  @Override
  public boolean isReady() {
    DescribeResponse cluster = client.describe();
    if (cluster.getShardsCount() == 0
        || cluster.getShardsList().stream()
            .anyMatch(shard -> shard.getInSyncReplicasCount() < endpoints.size())) {
      return false;
    }
    client.put(new byte[] {'r'}, new byte[0]);
    return true;
  }

  @Override
  public String leader() {
    DescribeResponse cluster = client.describe();
    int leader = cluster.getShards(0).getLeader();
    return cluster.getNodesList().stream()
        .filter(node -> node.getNodeId() == leader)
        .findFirst()
        .orElseThrow()
        .getClientAddress();
  }

  @Override
  public void close() {
    client.close();
  }
}
