package io.cairn.compare.cairn;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.client.Condition;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.VersionedValue;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.compare.client.Call;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.cairn.compare.client.GroupCall;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.compare.client.WatchedPuts;
import io.cairn.v1.DescribeResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Cairn with the defaults of its client, which finds the leader by itself. The variant "unary"
 * makes one gRPC call for each operation. Any other variant uses the client's default, a stream.
 */
public final class CairnTarget implements Target {
  private final CairnClient client;
  private final CairnFeatures features;
  private final int nodes;
  private final WatchedPuts watched = new WatchedPuts();
  private @Nullable Watch watch;

  /** {@code connect} makes the further clients that compete for a lock. */
  public CairnTarget(int nodes, CairnClient client, Supplier<CairnClient> connect) {
    this.nodes = nodes;
    this.client = client;
    this.features = new CairnFeatures(client, connect);
  }

  private static Target connect(List<String> endpoints, String variant) {
    CairnClientBuilder builder =
        CairnClient.builder()
            .endpoints(String.join(",", endpoints))
            .pipelining(!variant.equals("unary"));
    Path authority = Target.authorityOrNull(variant);
    if (authority != null) {
      builder.tls(authority);
    }
    return new CairnTarget(endpoints.size(), builder.build(), builder::build);
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, CairnTarget::connect);
  }

  @Override
  public Call call(Operation operation) {
    AsyncCairnClient async = client.async();
    return switch (operation) {
      case STRONG_PUT -> put(async, ConsistencyLevel.STRONG);
      case EVENTUAL_PUT -> put(async, ConsistencyLevel.EVENTUAL);
      case CONDITIONAL_PUT ->
          (key, value, answer) ->
              answer.from(
                  async.putIf(key, value, Condition.value(value)),
                  written -> written != null && written.done());
      case TRANSACT ->
          (key, value, answer) ->
              answer.from(
                  transact(async, List.of(new Entry(key, value))), result -> result != null);
      case TRANSFER ->
          (key, value, answer) ->
              answer.from(
                  transact(async, Entry.withCounterpart(key, value)), result -> result != null);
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
      case TRANSACT_TWO, PUT_TWO, PUT_ALL, MULTI_GET, YCSB_A, YCSB_B, YCSB_C, YCSB_E ->
          throw new IllegalArgumentException(operation + " has several keys");
    };
  }

  @Override
  public GroupCall groupCall(Operation operation) {
    AsyncCairnClient async = client.async();
    return switch (operation) {
      case TRANSACT_TWO -> (entries, answer) -> answer.from(transact(async, entries));
      case PUT_TWO ->
          (entries, answer) -> {
            Txn txn = new Txn();
            entries.forEach(entry -> txn.put(entry.key(), entry.value()));
            answer.from(async.txn(txn), result -> result != null && result.done());
          };
      case PUT_ALL ->
          (entries, answer) ->
              answer.from(
                  async.putAll(
                      entries.stream()
                          .map(entry -> Map.entry(entry.key(), entry.value()))
                          .toList()));
      case MULTI_GET ->
          (entries, answer) ->
              answer.from(
                  async.multiGet(
                      entries.stream().map(Entry::key).toList(), ConsistencyLevel.STRONG),
                  found -> found != null && hasValues(entries, found));
      case YCSB_E ->
          (entries, answer) -> {
            List<Entry> found = new ArrayList<>();
            KeyRange range = KeyRange.between(entries.get(0).key(), Entry.keyAfter(entries));
            answer.from(
                async.scan(
                    ScanOptions.in(range).at(ConsistencyLevel.STRONG),
                    row -> found.add(new Entry(row.key(), row.value().value()))),
                count -> Entry.match(entries, found));
          };
      default -> throw new IllegalArgumentException(operation + " has one key");
    };
  }

  static boolean hasValues(List<Entry> expected, List<@Nullable VersionedValue> found) {
    return IntStream.range(0, expected.size())
        .allMatch(i -> {
          VersionedValue one = found.get(i);
          return one != null && Arrays.equals(one.value(), expected.get(i).value());
        });
  }

  private static Call put(AsyncCairnClient async, ConsistencyLevel level) {
    return (key, value, answer) ->
        answer.from(async.put(key, value, level), version -> version != null);
  }

  /** Does the same as {@link CairnClient#transact}, but blocks no thread. */
  private static CompletableFuture<TxnResult> transact(
      AsyncCairnClient async, List<Entry> entries) {
    List<CompletableFuture<@Nullable VersionedValue>> reads =
        entries.stream().map(entry -> async.get(entry.key(), ConsistencyLevel.STRONG)).toList();
    return CompletableFuture.allOf(reads.toArray(new CompletableFuture<?>[0]))
        .thenCompose(all -> {
          Txn txn = new Txn();
          for (int i = 0; i < entries.size(); i++) {
            VersionedValue found = reads.get(i).join();
            Entry entry = entries.get(i);
            entry.requireValue(found == null ? null : found.value());
            txn.check(
                    entry.key(),
                    found == null ? Condition.absent() : Condition.version(found.version()))
                .put(entry.key(), entry.value());
          }
          return async.txn(txn);
        })
        .thenCompose(result ->
            result.done() ? CompletableFuture.completedFuture(result) : transact(async, entries));
  }

  private static Call get(AsyncCairnClient async, ConsistencyLevel level) {
    return (key, value, answer) ->
        answer.from(
            async.get(key, level), found -> found != null && Arrays.equals(found.value(), value));
  }

  @Override
  public Feature open(String feature, int threads, Entries entries) {
    return features.open(feature, threads, entries);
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
            .anyMatch(shard -> shard.getInSyncReplicasCount() < nodes)) {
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
