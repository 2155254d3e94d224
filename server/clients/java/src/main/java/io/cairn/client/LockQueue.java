package io.cairn.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.base.Splitter;
import com.google.common.primitives.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One waiter's view of the queue of a lock. The queue is the key {@code NAME#waiters}, whose value
 * lists the waiters' ids in their order. It exists only while somebody waits.
 *
 * <p>The queue only says who should ask next; the lock's own key decides who gets it. So no failure
 * here matters, and the futures never fail. A waiter does without the queue if that key has another
 * use or is too long. Thread-safe.
 */
final class LockQueue {
  private static final byte[] SUFFIX = "#waiters".getBytes(US_ASCII);
  private static final Pattern ID = Pattern.compile("[0-9a-f]{16}");

  /**
   * The queue's time to live, which removes it once all its waiters have died. Living waiters renew
   * it after half of this time.
   */
  private static final Duration TTL = Duration.ofSeconds(10);

  private final AsyncCairnClient client;
  private final byte[] key;
  private final String id;

  /** The value that was last seen; null if the key did not exist. */
  private volatile @Nullable VersionedValue seen;

  /** True once a write that added this waiter has succeeded, or had an unknown outcome. */
  private volatile boolean hasJoined;

  private volatile boolean isLeaving;

  /** The last join or renewal. Leaving waits for it, so that it cannot add this waiter again. */
  private volatile CompletableFuture<?> joining = OpenResources.DONE;

  /**
   * @param id 16 random hexadecimal digits
   */
  LockQueue(AsyncCairnClient client, byte[] lock, String id) {
    this.client = client;
    this.key = Bytes.concat(lock, SUFFIX);
    this.id = id;
  }

  byte[] key() {
    return key;
  }

  CompletableFuture<?> read() {
    return client
        .get(key, ConsistencyLevel.STRONG)
        .thenAccept(value -> seen = value)
        .exceptionally(failure -> null);
  }

  /** Returns the waiters whose turn comes before this one's, as last seen. */
  List<String> ahead() {
    List<String> ids = idsOrNull(seen);
    if (ids == null) {
      return List.of();
    }
    int place = ids.indexOf(id);
    return place >= 0 ? ids.subList(0, place) : hasJoined ? List.of() : ids;
  }

  /** Returns null if the value is not a queue. */
  private static @Nullable List<String> idsOrNull(@Nullable VersionedValue value) {
    if (value == null) {
      return new ArrayList<>();
    }
    List<String> ids = Splitter.on(' ').splitToList(new String(value.value(), US_ASCII));
    boolean isQueue = value.ttlMillis() > 0 && ids.stream().allMatch(ID.asMatchPredicate());
    return isQueue ? new ArrayList<>(ids) : null;
  }

  /** Joins the queue, or renews it if that is due. */
  CompletableFuture<?> join() {
    if (joining.isDone()) {
      joining = joinAt(hasJoined).exceptionally(failure -> false);
    }
    return joining;
  }

  /**
   * @param front true for a waiter that others have removed because it seemed dead. It rejoins at
   *     the front, because it has waited longer than they have.
   */
  private CompletableFuture<Boolean> joinAt(boolean front) {
    VersionedValue before = seen;
    List<String> ids = idsOrNull(before);
    if (ids == null || isLeaving) {
      return CompletableFuture.completedFuture(false);
    }
    if (!ids.contains(id)) {
      ids.add(front ? 0 : ids.size(), id);
    } else if (before != null && before.ttlMillis() > TTL.toMillis() / 2) {
      return CompletableFuture.completedFuture(true);
    }
    return write(before, ids)
        .whenComplete((done, failure) -> hasJoined |= failure == null ? done : isInDoubt(failure))
        .thenCompose(done -> done ? CompletableFuture.completedFuture(true) : joinAt(front));
  }

  private static boolean isInDoubt(Throwable failure) {
    return failure.getCause() instanceof CairnException known && known.outcomeUnknown();
  }

  /**
   * Leaves the queue.
   *
   * @param dead other waiters to remove, which have let their turn pass
   */
  CompletableFuture<?> leave(List<String> dead) {
    isLeaving = true;
    return joining.thenCompose(
        joined -> hasJoined ? remove(dead) : CompletableFuture.completedFuture(null));
  }

  private CompletableFuture<@Nullable Void> remove(List<String> dead) {
    return read().thenCompose(read -> removeSeen(dead)).exceptionally(failure -> null);
  }

  private CompletableFuture<@Nullable Void> removeSeen(List<String> dead) {
    VersionedValue before = seen;
    List<String> ids = idsOrNull(before);
    if (ids == null || !ids.removeIf(each -> each.equals(id) || dead.contains(each))) {
      return CompletableFuture.completedFuture(null);
    }
    return write(before, ids)
        .thenCompose(done -> done ? CompletableFuture.completedFuture(null) : removeSeen(dead));
  }

  /** Replaces the queue. Returns false if somebody else was faster. */
  private CompletableFuture<Boolean> write(@Nullable VersionedValue before, List<String> ids) {
    Condition unchanged = before == null ? Condition.absent() : Condition.version(before.version());
    byte[] value = String.join(" ", ids).getBytes(US_ASCII);
    return (ids.isEmpty()
            ? client.deleteIf(key, unchanged)
            : client.putIf(key, value, unchanged, WriteOption.expireAfter(TTL)))
        .thenApply(written -> {
          seen =
              written.done() && !ids.isEmpty()
                  ? new VersionedValue(value, written.version(), 0, TTL.toMillis())
                  : written.found();
          return written.done();
        });
  }
}
