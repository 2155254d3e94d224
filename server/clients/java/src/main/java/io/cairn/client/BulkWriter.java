package io.cairn.client;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Internal: the batching behind {@link CairnClient#putAll}, imports and restores; programs must not
 * use it. It writes any number of entries, and tells its {@link Listener} the outcome of each. The
 * entries that were added but have no outcome yet form the <i>window</i>, which is bounded in count
 * and in bytes.
 *
 * <p>The writer gathers half a window of entries while the other half is in flight, and sends them
 * as {@code Batches}. An entry that is invalid or forbidden fails alone. Any other failure stops
 * the writer: it sends nothing more.
 *
 * <p>Calls may overtake each other, so only one entry of a key is in flight at a time. Later
 * entries of that key wait. Then only the last of them is sent, and its success counts for the
 * others too.
 *
 * <p>One thread adds the entries.
 *
 * @param <E> the caller's entries
 */
public final class BulkWriter<E extends BulkWriter.Entry> implements AutoCloseable {

  /**
   * Well within a shard's retry window, so that a batch can be retried after a failover. Half of it
   * is two full batches.
   */
  public static final int MAX_ENTRIES = 4_000;

  /** Half of what a node takes on one stream by default. */
  public static final long MAX_BYTES = 4 << 20;

  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** A put or a delete. Its arrays are not copied, and must not change. */
  public interface Entry {
    byte[] key();

    /** Returns null to delete the key. */
    byte @Nullable [] value();

    /** Returns 0 for a key that does not expire. Asked before each attempt, on any thread. */
    long ttlMillis();
  }

  /**
   * @param restoreLease fences every write, as in {@link Txn#ifRestoreLease}; 0 for none
   * @param maxEntries the most entries in the window
   * @param maxBytes the size of the window, which its last entry may exceed
   * @param lingers true to flush the gathered entries on a timer, for sources such as a pipe whose
   *     next entry may take long
   */
  public record Options(
      ConsistencyLevel level,
      boolean keepsExpiry,
      long restoreLease,
      int maxEntries,
      long maxBytes,
      boolean lingers) {}

  /** Learns how each entry has ended, on any thread, but on one at a time. */
  public interface Listener<E> {
    /** Must not block. */
    default void onWritten(E entry) {}

    /** The first failure that is not an entry's own is the one that has stopped the writer. */
    void onFailed(E entry, CairnException failure);

    /**
     * Returns true to send a failed batch again, as a new write. May block, and may run beside the
     * other methods. Must not throw.
     */
    default boolean shouldRepeat(FailedBatch failedBatch) {
      return false;
    }
  }

  /**
   * A batch that has failed after all of the client's retries. Times are those of {@link
   * System#nanoTime}.
   *
   * @param failure has the reason LOCK_LOST if the batch was fenced off. After INVALID_TRANSACTION
   *     with a known outcome, the node knows no fences, and a repetition has none.
   * @param repetitions how often the listener has had this batch repeated
   * @param beganNanos when the batch first failed
   * @param sentNanos when it was last sent
   */
  public record FailedBatch(
      CairnException failure, int repetitions, long beganNanos, long sentNanos, long failedNanos) {

    /** Waits until this long after the failure, so that batches that fail together wait once. */
    public void pause(long millis) {
      long leftNanos = failedNanos + TimeUnit.MILLISECONDS.toNanos(millis) - System.nanoTime();
      Uninterruptibles.sleepUninterruptibly(leftNanos, TimeUnit.NANOSECONDS);
    }
  }

  /** An entry in the window. */
  private final class Slot {
    final E entry;
    final ByteString key;
    final long bytes;

    /** The entry's sequence number, in the order of adding. */
    long position;

    /** The waiting entries of the same key, in order. Only the key's active slot uses this. */
    @Nullable Deque<Slot> others;

    Slot(E entry) {
      this.entry = entry;
      key = UnsafeByteOperations.unsafeWrap(entry.key());
      bytes = Batches.bytesOf(entry);
    }
  }

  private final ClientState client;
  private final Options options;
  private final Listener<? super E> listener;
  private final Batches<Slot> batches;
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  // All fields below are guarded by this.

  /**
   * By key, the one slot that is gathered or in flight. The key's other entries wait in that slot.
   */
  private final Map<ByteString, Slot> activeByKey = new HashMap<>();

  /** The slots that the next flush sends. */
  private List<Slot> gathered = new ArrayList<>();

  private long added;

  /** The number of entries in the window. */
  private int openEntries;

  private long openBytes;

  /** The entries added since the last flush, including those that wait for their key. */
  private int newEntries;

  private long newBytes;

  /** The number of flushes so far, by which the timer knows that its entries are sent. */
  private long flushes;

  private boolean isFinishing;

  public BulkWriter(CairnClient client, Options options, Listener<? super E> listener) {
    this(client.state(), options, listener);
  }

  BulkWriter(ClientState client, Options options, Listener<? super E> listener) {
    this.client = client;
    this.options = options;
    this.listener = listener;
    batches =
        new Batches<>(client, options, slot -> slot.entry, listener::shouldRepeat, this::onEnd);
  }

  // The thread that adds

  /** Takes an entry, and waits until the window has room for more. */
  public void add(E entry) throws InterruptedException {
    if (!offer(entry)) {
      awaitRoom();
    }
  }

  /** Takes an entry. Returns false if {@link #awaitRoom} must come before the next one. */
  boolean offer(E entry) {
    Slot slot = new Slot(entry);
    boolean isFull;
    boolean startsTimer;
    long flushesBefore;
    synchronized (this) {
      slot.position = added++;
      openEntries++;
      openBytes += slot.bytes;
      Slot active = activeByKey.putIfAbsent(slot.key, slot);
      if (active == null) {
        gathered.add(slot);
      } else {
        active.others = active.others == null ? new ArrayDeque<>() : active.others;
        active.others.add(slot);
      }
      newEntries++;
      newBytes += slot.bytes;
      isFull =
          newEntries >= options.maxEntries / 2
              || newBytes >= options.maxBytes / 2
              || openEntries >= options.maxEntries
              || openBytes >= options.maxBytes;
      startsTimer = options.lingers && newEntries == 1;
      flushesBefore = flushes;
    }
    if (isFull) {
      flush();
    } else if (startsTimer) {
      client.timer().schedule(() -> onLingered(flushesBefore), LINGER_NANOS);
    }
    return !isFull;
  }

  private void onLingered(long flushesBefore) {
    boolean isDue;
    synchronized (this) {
      isDue = flushes == flushesBefore;
    }
    if (isDue) {
      flush();
    }
  }

  /** Sends the gathered entries now. */
  public void flush() {
    List<Slot> slots;
    synchronized (this) {
      slots = gathered;
      gathered = new ArrayList<>();
      flushes++;
      newEntries = 0;
      newBytes = 0;
    }
    batches.send(slots);
  }

  /** Waits for half the window, because room for a few entries would give batches of a few. */
  synchronized void awaitRoom() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    while (!hasRoom()) {
      wait();
    }
  }

  private boolean hasRoom() {
    return openEntries <= options.maxEntries / 2 && openBytes <= options.maxBytes / 2;
  }

  /** Sends the gathered entries, and waits until the listener knows the end of every entry. */
  public void finish() throws InterruptedException {
    flush();
    synchronized (this) {
      while (openEntries > 0) {
        wait();
      }
    }
  }

  /** Like {@link #finish}, without waiting. No entry may follow. */
  CompletableFuture<?> finishLater() {
    synchronized (this) {
      isFinishing = true;
    }
    flush();
    maybeEnd();
    return ended;
  }

  /** Stops the writer, and cancels its calls. The entries of those have an unknown outcome. */
  @Override
  public void close() {
    batches.cancel();
  }

  // The ends of entries

  private void onEnd(List<Slot> slots, @Nullable CairnException failure) {
    List<Slot> next = new ArrayList<>();
    synchronized (this) {
      boolean stops = failure != null && !Batches.isOfEntry(failure);
      if (stops) {
        batches.stop(); // under the lock, so that the listener learns the cause first
      }
      for (Slot slot : slots) {
        leaveWindow(slot, failure);
        Slot successor = successorOrNull(slot, failure == null, stops);
        if (successor == null) {
          activeByKey.remove(slot.key);
        } else {
          activeByKey.put(slot.key, successor);
          next.add(successor);
        }
      }
      if (hasRoom()) {
        notifyAll();
      }
    }
    batches.send(next);
    maybeEnd();
  }

  /**
   * Returns the entry of the same key to send next, which is the last that waits. If the ended
   * entry was written, the earlier ones that it supersedes count as written. If it was refused, an
   * earlier one gets its turn.
   */
  private @Nullable Slot successorOrNull(Slot ended, boolean isWritten, boolean stops) {
    Deque<Slot> others = ended.others;
    if (others == null) {
      return null;
    }
    while (isWritten && !others.isEmpty() && others.getFirst().position < ended.position) {
      leaveWindow(others.removeFirst(), null);
    }
    while (stops && !others.isEmpty()) {
      leaveWindow(others.removeFirst(), batches.notSent());
    }
    Slot last = others.pollLast();
    if (last != null) {
      last.others = others;
    }
    return last;
  }

  private void leaveWindow(Slot slot, @Nullable CairnException failure) {
    openEntries--;
    openBytes -= slot.bytes;
    if (failure == null) {
      listener.onWritten(slot.entry);
    } else {
      listener.onFailed(slot.entry, failure);
    }
  }

  private void maybeEnd() {
    boolean hasEnded;
    synchronized (this) {
      hasEnded = isFinishing && openEntries == 0;
    }
    if (hasEnded) {
      ended.complete(true);
    }
  }
}
