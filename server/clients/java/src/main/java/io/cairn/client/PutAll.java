package io.cairn.client;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multimap;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code putAll}: it feeds a {@link BulkWriter} from an iterator. It stops reading
 * after a failure, so it never has to remember more failures than the writer's window holds.
 *
 * <p>A refused entry is no failure once a later entry of its key is written. Otherwise the caller
 * would correct and repeat it, and so overwrite the later one.
 *
 * @param <T> the caller's entries
 */
final class PutAll<T> {

  private record Put(long position, byte[] key, byte[] value, long ttlMillis)
      implements BulkWriter.Entry {}

  private final ClientState client;
  private final Iterator<? extends T> entries;
  private final Function<T, byte[]> keyOf;
  private final Function<T, byte[]> valueOf;
  private final long ttlMillis;
  private final BulkWriter<Put> writer;

  // Used by the thread that reads the entries
  private long entriesRead;
  private @Nullable Throwable iteratorFailure;

  // Guarded by this. A failure is identified by the position of its entry.
  private final Map<Long, CairnException> failures = new LinkedHashMap<>(); // the oldest first
  private final Multimap<ByteBuffer, Long> failuresByKey = ArrayListMultimap.create();
  private @Nullable CairnException stopCause;

  /** Why the call is ending: the cause of a stop, or else the oldest failure. */
  private volatile @Nullable CairnException ending;

  /**
   * @param keyOf like {@code valueOf}, returns an array that nobody changes. A {@link
   *     CairnException} of either is the failure of that entry.
   */
  PutAll(
      ClientState client,
      Iterable<? extends T> entries,
      Function<T, byte[]> keyOf,
      Function<T, byte[]> valueOf,
      WriteOptions options) {
    this.client = client;
    this.entries = entries.iterator();
    this.keyOf = keyOf;
    this.valueOf = valueOf;
    ttlMillis = options.ttlMillis();
    writer =
        new BulkWriter<>(
            client,
            new BulkWriter.Options(
                options.level(),
                options.keepsExpiry(),
                0,
                BulkWriter.MAX_ENTRIES,
                BulkWriter.MAX_BYTES,
                !(entries instanceof Collection)),
            new BulkWriter.Listener<Put>() {
              @Override
              public void onWritten(Put put) {
                if (ending != null) {
                  forgetReplaced(put);
                }
              }

              @Override
              public void onFailed(Put put, CairnException failure) {
                noteFailure(put.position, put.key, failure);
              }
            });
  }

  static PutAll<Map.Entry<byte[], byte[]>> ofBytes(
      ClientState client,
      Iterable<? extends Map.Entry<byte[], byte[]>> entries,
      WriteOption... options) {
    return new PutAll<>(
        client,
        entries,
        entry -> entry.getKey().clone(),
        entry -> entry.getValue().clone(),
        WriteOptions.of(client.options().defaultWriteLevel(), options));
  }

  /** Writes the entries, and waits for the end. */
  void run() {
    boolean isInterrupted = false;
    boolean hasReadAll = !enter(true);
    try {
      while (!hasReadAll) {
        hasReadAll = readUntilFull() || !awaitRoom();
      }
      writer.finish();
    } catch (InterruptedException e) {
      isInterrupted = true;
      if (!hasReadAll) {
        stop(cancelled("The thread was interrupted."));
      }
      writer.close();
      writer.finishLater().join(); // it waits for no node
    }
    client.leave(false);
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    Throwable failure = failureOrNull();
    if (failure != null) {
      PutAll.<RuntimeException>rethrow(failure);
    }
  }

  /** An iterator of another JVM language may have thrown a checked exception. */
  @SuppressWarnings("unchecked")
  private static <X extends Throwable> void rethrow(Throwable thrown) throws X {
    throw (X) thrown;
  }

  /**
   * Begins to write the entries, and does not wait for the end. The calling thread reads up to half
   * of the writer's window, so only a larger call needs another thread.
   */
  CompletableFuture<@Nullable Void> start() {
    CompletableFuture<@Nullable Void> result =
        new CompletableFuture<>() {
          @Override
          public boolean cancel(boolean mayInterruptIfRunning) {
            boolean cancelled = super.cancel(mayInterruptIfRunning);
            if (cancelled) {
              stop(cancelled("The caller cancelled the call."));
              writer.close();
            }
            return cancelled;
          }
        };
    if (!enter(false) || readUntilFull()) {
      completeAtEnd(result);
    } else {
      client.callbacks().execute(() -> readRest(result));
    }
    return result;
  }

  private void readRest(CompletableFuture<@Nullable Void> result) {
    try {
      boolean hasMore = true;
      while (hasMore) {
        hasMore = awaitRoom() && !readUntilFull();
      }
    } catch (InterruptedException e) { // only the iterator can have done that
      stop(cancelled("The thread was interrupted."));
    }
    completeAtEnd(result);
  }

  private void completeAtEnd(CompletableFuture<@Nullable Void> result) {
    var _ = // it does not fail
        writer
            .finishLater()
            .thenRun(() -> {
              client.leave(false);
              client.callbacks().complete(result, null, failureOrNull());
            });
  }

  private boolean enter(boolean mayWait) {
    FailureStatus refusal = client.enterOrRefuse(false, mayWait);
    if (refusal != null) {
      stop(CairnException.of(refusal, null));
    }
    return refusal == null;
  }

  /** Returns true if there is nothing more to read, and false if {@link #awaitRoom} is next. */
  private boolean readUntilFull() {
    while (ending == null) {
      Put put = nextOrNull();
      if (put == null) {
        return true;
      }
      if (!writer.offer(put)) {
        break;
      }
    }
    return false;
  }

  /**
   * Waits until the writer has room. After a failure it also waits for all entries in flight,
   * because one of them may replace the failed entry. Returns false if a failure remains, which
   * ends the call.
   */
  private boolean awaitRoom() throws InterruptedException {
    writer.awaitRoom();
    if (ending != null) {
      writer.finish();
    }
    return ending == null;
  }

  private @Nullable Put nextOrNull() {
    try {
      if (!entries.hasNext()) {
        return null;
      }
      T entry = entries.next();
      try {
        Put put = new Put(entriesRead, keyOf.apply(entry), valueOf.apply(entry), ttlMillis);
        entriesRead++;
        return put;
      } catch (CairnException notText) {
        noteFailure(entriesRead++, new byte[0], notText);
      }
    } catch (Throwable thrown) {
      iteratorFailure = thrown;
    }
    return null;
  }

  private synchronized void noteFailure(long position, byte[] key, CairnException failure) {
    failures.put(position, failure);
    failuresByKey.put(ByteBuffer.wrap(key), position);
    updateEnding();
  }

  private synchronized void forgetReplaced(Put written) {
    failuresByKey.get(ByteBuffer.wrap(written.key)).stream()
        .filter(position -> position < written.position)
        .forEach(failures::remove);
    updateEnding();
  }

  private synchronized void stop(CairnException cause) {
    stopCause = stopCause == null ? cause : stopCause;
    updateEnding();
  }

  private void updateEnding() {
    ending = stopCause != null ? stopCause : Iterables.getFirst(failures.values(), null);
  }

  private static CairnException cancelled(String message) {
    return CairnException.of(Failure.CANCELLED, message);
  }

  private synchronized @Nullable Throwable failureOrNull() {
    CairnException cause = ending;
    if (cause == null) {
      return iteratorFailure;
    }
    PutAllException failure = new PutAllException(cause, entriesRead, failures);
    if (iteratorFailure != null) {
      failure.addSuppressed(iteratorFailure);
    }
    return failure;
  }
}
