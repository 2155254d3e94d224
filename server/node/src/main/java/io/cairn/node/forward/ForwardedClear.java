package io.cairn.node.forward;

import com.google.protobuf.ByteString;
import io.cairn.client.Relay;
import io.cairn.node.request.CallContext;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.storage.ScanRange;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.Consistency;
import io.cairn.v1.KeyRange;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A range delete (<i>clear</i>) that this node forwards through the {@link Relay}, the Java
 * client's router. It sends one request (a <i>part</i>) for each shard, in key order, and completes
 * with the combined response.
 *
 * <p>Separate requests make retries safe. If a split or a move interrupts the clear of a single
 * shard, it has deleted nothing, and can be sent again. A clear of several shards may already have
 * emptied some of them, and repeating it could delete keys that were written since.
 */
final class ForwardedClear extends CompletableFuture<ClearResponse> {

  /** A failure after other shards were cleared. */
  static final class PartlyDoneException extends Exception {
    private static final long serialVersionUID = 1L;

    PartlyDoneException(Throwable failure) {
      super(null, failure, false, false);
    }

    Throwable failure() {
      return Objects.requireNonNull(getCause());
    }
  }

  private final CallContext callContext;
  private final Relay relay;
  private final KeySelection keys;
  private final Consistency level;
  private final long deadlineNanos;
  private final ClearResponse.Builder joined = ClearResponse.newBuilder();

  /** The number of parts that have succeeded. */
  private int parts;

  /** The part that was sent last, which {@link #cancel} cancels too. */
  private volatile @Nullable CompletableFuture<?> current;

  ForwardedClear(
      CallContext callContext,
      Relay relay,
      KeySelection keys,
      Consistency level,
      long timeoutNanos) {
    this.callContext = callContext;
    this.relay = relay;
    this.keys = keys;
    this.level = level;
    deadlineNanos = System.nanoTime() + timeoutNanos;
  }

  /**
   * Sends the part that begins with the first selected key at or after this one. The later parts
   * follow as each succeeds. Returns this future.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  ForwardedClear clearFrom(Key first) {
    Range rest = keys.restFrom(first);
    if (rest == null) {
      finish();
      return this;
    }
    ScanRange part = callContext.shards().table().firstPart(Shards.rangeOf(rest)).range();
    KeyRange asked =
        KeyRange.newBuilder()
            .setStart(ByteString.copyFrom(part.start()))
            .setEnd(ByteString.copyFrom(part.end()))
            .build();
    CompletableFuture<ClearResponse> sent =
        relay.clear(asked, level, deadlineNanos - System.nanoTime());
    current = sent;
    if (isCancelled()) {
      sent.cancel(true);
    }
    sent.whenComplete((answer, failure) -> onPart(asked, answer, failure));
    return this;
  }

  private void onPart(KeyRange asked, ClearResponse answer, @Nullable Throwable failure) {
    if (failure != null) {
      completeExceptionally(parts == 0 ? failure : new PartlyDoneException(failure));
      return;
    }
    parts++;
    joined.setHeader(answer.getHeader()).addAllSeen(answer.getSeenList());
    // The node may have cleared only the beginning of the part, and then names the rest. An empty
    // key stands for the end of the key space.
    ByteString next = answer.hasRest() ? answer.getRest().getStart() : asked.getEnd();
    if (next.isEmpty()) {
      finish();
    } else if (!isDone()) {
      var _ = clearFrom(Key.of(next.toByteArray())); // it returns this future
    }
  }

  private void finish() {
    complete(
        (parts == 1 ? joined : joined.setHeader(callContext.answers().header(List.of()))).build());
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    boolean cancelled = super.cancel(mayInterruptIfRunning);
    CompletableFuture<?> sent = current;
    if (sent != null) {
      sent.cancel(mayInterruptIfRunning);
    }
    return cancelled;
  }
}
