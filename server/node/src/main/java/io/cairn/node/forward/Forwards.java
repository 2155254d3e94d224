package io.cairn.node.forward;

import com.google.protobuf.ByteString;
import io.cairn.api.FeedCursors;
import io.cairn.client.Relay;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallDefinition;
import io.cairn.node.request.Caller;
import io.cairn.node.request.PipelinedCall;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.storage.ScanRange;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.Consistency;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import io.cairn.v1.WriteId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Wraps the call definitions of the key-value service, so that a request which this node cannot
 * serve becomes a {@link ForwardedCall}. Each public method takes the local definition ({@code
 * own}), and returns the forwarding one. Only the action changes, so a request has passed all
 * checks and limits before it is passed on.
 *
 * @param routing whether the client or the node routes the calls
 * @param pipelined true for the table of pipelined streams
 */
public record Forwards(Forwarder forwarder, Routing routing, boolean pipelined) {

  /** Adds forwarding to a read of one key. */
  public <Q, R> PipelinedCall<Q, R> read(
      PipelinedCall<Q, R> own,
      ForwardingRule.Sender<Q, R> sender,
      Function<Q, ByteString> key,
      Function<Q, Consistency> level) {
    return add(
        own, new ForwardingRule<>(it -> serves(key.apply(it), level.apply(it)), sender, null));
  }

  /** Adds forwarding to a request that may have a write id. */
  public <Q, R> PipelinedCall<Q, R> write(
      PipelinedCall<Q, R> own,
      ForwardingRule.Sender<Q, R> sender,
      Function<Q, ByteString> key,
      Function<Q, WriteId> id,
      BiFunction<Q, WriteId, Q> withId) {
    ForwardingRule.Ids<Q> ids = new ForwardingRule.Ids<>(key, id, withId);
    return add(
        own,
        new ForwardingRule<>(
            it -> serves(key.apply(it), Consistency.CONSISTENCY_STRONG), sender, ids));
  }

  /**
   * Adds forwarding to a multi-get, whose answer may be joined from those of several shards.
   *
   * @param maxAnswerBytes the limit of the joined answer
   */
  public PipelinedCall<MultiGetRequest, MultiGetResponse> multiGet(
      PipelinedCall<MultiGetRequest, MultiGetResponse> own, int maxAnswerBytes) {
    ForwardingRule<MultiGetRequest, MultiGetResponse> rule =
        new ForwardingRule<>(
            it -> it.getKeysList().stream().allMatch(key -> serves(key, it.getConsistency())),
            (relay, request, nanos) -> joined(relay.multiGet(request, nanos), maxAnswerBytes),
            null);
    return add(own, rule);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callbacks handle both endings
  private CompletableFuture<MultiGetResponse> joined(
      CompletableFuture<MultiGetResponse> parts, int maxBytes) {
    CompletableFuture<MultiGetResponse> joined = new CompletableFuture<>();
    joined.whenComplete((answer, failure) -> parts.cancel(true));
    parts.whenComplete((answer, failure) -> {
      if (failure != null) {
        joined.completeExceptionally(failure);
        return;
      }
      MultiGetResponse whole =
          answer.hasHeader()
              ? answer
              : answer.toBuilder()
                  .setHeader(forwarder.callContext().answers().header(List.of()))
                  .build();
      MultiGetResponse fitted = Answers.fittedOrNull(whole, maxBytes);
      if (fitted == null) {
        joined.completeExceptionally(Answers.tooLarge(maxBytes).toException());
      } else {
        joined.complete(fitted);
      }
    });
    return joined;
  }

  public PipelinedCall<PageRequest, PageResponse> page(
      PipelinedCall<PageRequest, PageResponse> own) {
    return add(own, new ForwardingRule<>(this::servesFirstShardOf, Relay::page, null));
  }

  private boolean servesFirstShardOf(PageRequest request) {
    ScanRange range =
        Shards.rangeOf(FeedCursors.range(request.getRange()))
            .after(request.getAfter().toByteArray(), request.getReverse());
    return forwarder.isAlone()
        || range.isEmpty()
        || serves(
            forwarder.callContext().shards().table().firstPart(range).shard(),
            request.getConsistency());
  }

  public PipelinedCall<ClearRequest, ClearResponse> clear(
      PipelinedCall<ClearRequest, ClearResponse> own) {
    ForwardingRule<ClearRequest, ClearResponse> rule =
        new ForwardingRule<>(
            this::leadsOnlyShardOf,
            (relay, request, nanos) ->
                new ForwardedClear(
                        forwarder.callContext(),
                        relay,
                        keysOf(request),
                        request.getConsistency(),
                        nanos)
                    .clearFrom(Key.EMPTY),
            null);
    return add(own, rule, it -> routing.forwards(pipelined || it.getPartial()));
  }

  private boolean leadsOnlyShardOf(ClearRequest request) {
    ScanRange range = Shards.rangeOf(FeedCursors.range(request.getRange()));
    List<ShardTable.Part> parts = forwarder.callContext().shards().table().parts(range);
    return parts.size() <= 1
        && parts.stream().allMatch(part -> serves(part.shard(), Consistency.CONSISTENCY_STRONG));
  }

  private static KeySelection keysOf(ClearRequest request) {
    return KeySelection.of(List.of(FeedCursors.range(request.getRange())));
  }

  private <Q, R> PipelinedCall<Q, R> add(PipelinedCall<Q, R> own, ForwardingRule<Q, R> rule) {
    return add(own, rule, it -> routing.forwards(pipelined));
  }

  private <Q, R> PipelinedCall<Q, R> add(
      PipelinedCall<Q, R> own, ForwardingRule<Q, R> rule, Predicate<Q> forwards) {
    CallDefinition.Action<Q, Caller<R>> local = own.call().action();
    CallDefinition.Action<Q, Caller<R>> action =
        (request, bytes, caller) -> {
          if (forwards.test(request)) {
            new ForwardedCall<>(forwarder, routing, rule, request, bytes, caller).begin(local);
          } else {
            local.begin(request, bytes, caller);
          }
        };
    return own.with(own.call().withAction(action));
  }

  /**
   * True if this node should try the key itself: its replica can serve it, or there is no other
   * node.
   */
  private boolean serves(ByteString key, Consistency level) {
    return forwarder.isAlone()
        || serves(forwarder.callContext().shards().of(key.toByteArray()), level);
  }

  private static boolean serves(Shard shard, Consistency level) {
    return shard.status().readRefusalOrNull(RequestValidator.level(level)) == null;
  }
}
