package io.cairn.client;

import io.cairn.api.FailureStatus;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the keys of a range. The leaders are asked in key order, each for its part of the range.
 * Usually one node leads all of it. Each shard is cleared at one point of its own log.
 *
 * <p>Each request is a {@code Call}, and only one is under way at a time. It takes one of the
 * client's slots for outstanding calls ({@code enter}), and the call gives that slot back when it
 * ends ({@code leave}). Only the first request can be refused for lack of a slot. The argument
 * {@code false} of those methods chooses the usual slots, not those for reads from replicas.
 */
final class Clear extends CompletableFuture<@Nullable Void> {
  private final ClientState client;
  private final ConsistencyLevel level;
  private final long startNanos;
  private volatile @Nullable Call<?, ?, ?> current;

  Clear(ClientState client, ConsistencyLevel level) {
    this.client = client;
    this.level = level;
    this.startNanos = client.timer().nanoTime();
  }

  /**
   * Starts the call, or fails it if the client has too many under way.
   *
   * @param mayWait true if the thread may wait for a free slot
   */
  Clear start(KeyRange range, boolean mayWait) {
    KeyRange checked = range.forClear();
    FailureStatus refusal = client.enterOrRefuse(false, mayWait);
    if (refusal == null) {
      clear(checked, false);
    } else {
      client.leave(false); // a refused call is counted too
      completeExceptionally(CairnException.of(refusal, null));
    }
    return this;
  }

  /**
   * Asks the leader of the range's first key to clear as much of the range as it leads.
   *
   * @param anyDone true if other parts of the range are cleared already. A failure then has an
   *     unknown outcome, because the clear as a whole is partly applied.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void clear(KeyRange range, boolean anyDone) {
    ClearRequest request =
        ClearRequest.newBuilder()
            .setRange(range.toWire())
            .setConsistency(level.toWire())
            .setPartial(true)
            .build();
    Route route = Route.toShardOf(client, range.start(), true);
    Call<ClearRequest, ?, ClearResponse> call =
        new Call<>(client, Rpc.CLEAR, route, null, id -> request, startNanos);
    current = call;
    call.whenComplete((answer, error) -> onEnd(answer, error, anyDone));
    if (isCancelled()) {
      call.cancel(true);
    }
    call.begin();
  }

  private void onEnd(ClearResponse answer, @Nullable Throwable error, boolean anyDone) {
    if (error instanceof CairnException failed) {
      completeExceptionally(anyDone && !failed.outcomeUnknown() ? failed.asUnknown() : failed);
    } else if (error != null) {
      completeExceptionally(error);
    } else if (!answer.hasRest()) {
      complete(null);
    } else {
      client.enter(false);
      clear(KeyRange.fromWire(answer.getRest()), true); // another node leads those keys
    }
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean cancelled = super.cancel(mayInterruptIfRunning);
    Call<?, ?, ?> call = current;
    if (call != null) {
      call.cancel(mayInterruptIfRunning);
    }
    return cancelled;
  }
}
