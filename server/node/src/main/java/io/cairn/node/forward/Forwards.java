package io.cairn.node.forward;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.api.FeedCursors;
import io.cairn.api.TxnKeys;
import io.cairn.client.Relay;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Call;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Checks;
import io.cairn.node.request.PipelinedCall;
import io.cairn.node.request.ShardLists;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.ExistsResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adds forwarding to the calls of the node's table. Only their actions change, so a request has
 * passed all checks and limits before it is passed on.
 */
public final class Forwards {

  private final Forwarder forwarder;
  private final Surroundings around;
  private final Routing routing;
  private final boolean pipelined;

  /**
   * @param pipelined true for the table of pipelined streams
   */
  public Forwards(Forwarder forwarder, Routing routing, boolean pipelined) {
    this.forwarder = forwarder;
    this.around = forwarder.around();
    this.routing = routing;
    this.pipelined = pipelined;
  }

  public Routing routing() {
    return routing;
  }

  public PipelinedCall<GetRequest, GetResponse> get(PipelinedCall<GetRequest, GetResponse> own) {
    return add(
        own, new Passage<>(it -> serves(it.getKey(), it.getConsistency()), Relay::get, null));
  }

  public PipelinedCall<ExistsRequest, ExistsResponse> exists(
      PipelinedCall<ExistsRequest, ExistsResponse> own) {
    return add(
        own, new Passage<>(it -> serves(it.getKey(), it.getConsistency()), Relay::exists, null));
  }

  public PipelinedCall<PutRequest, PutResponse> put(PipelinedCall<PutRequest, PutResponse> own) {
    return write(
        own,
        Relay::put,
        new Passage.Ids<>(
            PutRequest::getKey,
            PutRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build(),
            it -> true));
  }

  public PipelinedCall<DeleteRequest, DeleteResponse> delete(
      PipelinedCall<DeleteRequest, DeleteResponse> own) {
    return write(
        own,
        Relay::delete,
        new Passage.Ids<>(
            DeleteRequest::getKey,
            DeleteRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build(),
            it -> true));
  }

  public PipelinedCall<IncrementRequest, IncrementResponse> increment(
      PipelinedCall<IncrementRequest, IncrementResponse> own) {
    return write(
        own,
        Relay::increment,
        new Passage.Ids<>(
            IncrementRequest::getKey,
            IncrementRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build(),
            it -> true));
  }

  public PipelinedCall<SetExpiryRequest, SetExpiryResponse> setExpiry(
      PipelinedCall<SetExpiryRequest, SetExpiryResponse> own) {
    return write(
        own,
        Relay::setExpiry,
        new Passage.Ids<>(
            SetExpiryRequest::getKey,
            SetExpiryRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build(),
            it -> true));
  }

  public PipelinedCall<TxnRequest, TxnResponse> txn(PipelinedCall<TxnRequest, TxnResponse> own) {
    return write(
        own,
        Relay::txn,
        new Passage.Ids<>(
            TxnKeys::deciding,
            TxnRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build(),
            it -> it.getWritesCount() > 0));
  }

  /**
   * @param maxAnswerBytes the limit of the joined answer
   */
  public PipelinedCall<MultiGetRequest, MultiGetResponse> multiGet(
      PipelinedCall<MultiGetRequest, MultiGetResponse> own, int maxAnswerBytes) {
    Passage<MultiGetRequest, MultiGetResponse> passage =
        new Passage<>(
            it -> it.getKeysList().stream().allMatch(key -> serves(key, it.getConsistency())),
            (relay, request, nanos) -> joined(relay.multiGet(request, nanos), maxAnswerBytes),
            null);
    return add(
        own,
        passage,
        it ->
            routing.forwards(pipelined)
                || (mayHash()
                    && it.getKeysList().stream().map(this::shardOf).distinct().count() > 1));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callbacks handle both endings
  private CompletableFuture<MultiGetResponse> joined(
      CompletableFuture<MultiGetResponse> parts, int maxBytes) {
    CompletableFuture<MultiGetResponse> joined = new CompletableFuture<>();
    joined.whenComplete((answer, failure) -> parts.cancel(true));
    parts.whenComplete(
        (answer, failure) -> {
          if (failure != null) {
            joined.completeExceptionally(failure);
            return;
          }
          MultiGetResponse whole =
              answer.hasHeader()
                  ? answer
                  : answer.toBuilder().setHeader(around.answers().header(List.of())).build();
          MultiGetResponse fitted = Answers.fittedOrNull(whole, maxBytes);
          if (fitted == null) {
            joined.completeExceptionally(Answers.tooLarge(maxBytes).toException());
          } else {
            joined.complete(fitted);
          }
        });
    return joined;
  }

  @SuppressWarnings("deprecation") // old programs still send the list of shards
  public PipelinedCall<ClearRequest, ClearResponse> clear(
      PipelinedCall<ClearRequest, ClearResponse> own) {
    Passage<ClearRequest, ClearResponse> passage =
        new Passage<>(
            this::leadsOnlyShardOf,
            (relay, request, nanos) ->
                new ForwardedClear(around, relay, keysOf(request), request.getConsistency(), nanos)
                    .clearFrom(Key.EMPTY),
            null);
    return add(
        own,
        passage,
        it ->
            routing.forwards(pipelined || it.getPartial())
                || (mayHash() && it.getShardsCount() > 0));
  }

  @SuppressWarnings("deprecation")
  private boolean leadsOnlyShardOf(ClearRequest request) {
    List<ShardTable.Part> parts =
        around
            .shards()
            .table()
            .parts(ForwardedClear.scanRange(FeedCursors.range(request.getRange())));
    return parts.size() <= 1
        && !namesSome(request.getShardsList())
        && parts.stream().allMatch(part -> serves(part.shard(), Consistency.CONSISTENCY_STRONG));
  }

  @SuppressWarnings("deprecation")
  private KeySelection keysOf(ClearRequest request) {
    KeySelection keys = KeySelection.of(List.of(FeedCursors.range(request.getRange())));
    return namesSome(request.getShardsList())
        ? keys.and(
            HashingClients.keysOf(request.getShardsList(), around.shards().table().metadata()))
        : keys;
  }

  // The client of release 149962e divides a scan or a clear among the leaders, with lists of
  // shards.

  private boolean mayHash() {
    return routing == Routing.BY_REQUEST_OF_JAVA;
  }

  private boolean namesSome(List<Integer> shards) {
    return ShardLists.problemOrNull(shards, around.shards()) != null;
  }

  /** Like {@link ShardLists#problemOrNull}, but lets through the lists that such a client sends. */
  public @Nullable FailureStatus listProblemOrNull(List<Integer> named) {
    FailureStatus problem = ShardLists.problemOrNull(named, around.shards());
    if (problem == null || !mayHash() || forwarder.isAlone()) {
      return problem;
    }
    Set<Integer> existing = around.shards().table().metadata().shards().keySet();
    return existing.contains(0) && existing.containsAll(named) ? null : problem;
  }

  /**
   * True if a scan of these shards is to find nothing. Of the lists that such a client sends, the
   * one with shard 0 gets all keys. So none is missed or repeated, whatever splits it is unaware
   * of.
   */
  public boolean isScannedElsewhere(List<Integer> named) {
    return mayHash() && !named.contains(0) && namesSome(named);
  }

  private <Q, R> PipelinedCall<Q, R> write(
      PipelinedCall<Q, R> own, Passage.Sender<Q, R> sender, Passage.Ids<Q> ids) {
    return add(
        own,
        new Passage<>(
            it -> serves(ids.key().apply(it), Consistency.CONSISTENCY_STRONG), sender, ids));
  }

  private <Q, R> PipelinedCall<Q, R> add(PipelinedCall<Q, R> own, Passage<Q, R> passage) {
    return add(own, passage, it -> routing.forwards(pipelined));
  }

  private <Q, R> PipelinedCall<Q, R> add(
      PipelinedCall<Q, R> own, Passage<Q, R> passage, Predicate<Q> forwards) {
    Call.Action<Q, Caller<R>> local = own.call().action();
    Call.Action<Q, Caller<R>> action =
        (request, bytes, caller) -> {
          if (forwards.test(request)) {
            new ForwardedCall<>(forwarder, routing, passage, request, bytes, caller).begin(local);
          } else {
            local.begin(request, bytes, caller);
          }
        };
    return own.with(
        own.call()
            .withAction(
                mayHash()
                    ? forwarder.hashingClients().serve(passage.ids(), local, action)
                    : action));
  }

  private boolean serves(ByteString key, Consistency level) {
    return forwarder.isAlone() || serves(shardOf(key), level);
  }

  private Shard shardOf(ByteString key) {
    return around.shards().of(key.toByteArray());
  }

  private static boolean serves(Shard shard, Consistency level) {
    return shard.status().readRefusalOrNull(Checks.level(level)) == null;
  }
}
