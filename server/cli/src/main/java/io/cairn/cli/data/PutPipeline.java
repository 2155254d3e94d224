package io.cairn.cli.data;

import io.cairn.cli.rows.Row;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends many puts at the same time, limited in number and bytes, but never two of the same key. If
 * rows have the same key, the last one in the file wins. While a put of a key is in flight, later
 * rows of that key wait. Then only the last of them is sent, and its confirmation counts for the
 * others too. One thread puts; other threads receive the answers.
 */
public final class PutPipeline {

  /**
   * Decides how to continue after a failed put. Called by any thread, but only by one at a time.
   */
  public interface FailureListener {
    /** Returns true if the row itself is wrong: then another waiting row of the key may be sent. */
    boolean onFailure(long lineNumber, Throwable failure);
  }

  private record Numbered(Row row, long lineNumber) {
    long bytes() {
      return row.key().length + (long) row.value().length;
    }
  }

  private final Function<Row, CompletableFuture<Long>> put;
  private final int maxRows;
  private final long maxBytes;
  private final FailureListener listener;

  // Guarded by this.
  /** The keys with a put in flight, each with its waiting rows, the last row first. */
  private final Map<ByteBuffer, Deque<Numbered>> waiting = new HashMap<>();

  private int rowsUnderWay;
  private long bytesUnderWay;
  private long confirmedRows;
  private long confirmedBytes;

  /**
   * @param maxBytes a single row may be larger; it is then sent alone
   */
  public PutPipeline(
      Function<Row, CompletableFuture<Long>> put,
      int maxRows,
      long maxBytes,
      FailureListener listener) {
    this.put = put;
    this.maxRows = maxRows;
    this.maxBytes = maxBytes;
    this.listener = listener;
  }

  /** Accepts a row; waits while too many rows or bytes are in flight. */
  public void put(Row row, long lineNumber) throws InterruptedException {
    Numbered numbered = new Numbered(row, lineNumber);
    ByteBuffer key = ByteBuffer.wrap(row.key());
    synchronized (this) {
      while (rowsUnderWay >= maxRows
          || (rowsUnderWay > 0 && bytesUnderWay + numbered.bytes() > maxBytes)) {
        wait();
      }
      rowsUnderWay++;
      bytesUnderWay += numbered.bytes();
      Deque<Numbered> others = waiting.get(key);
      if (others != null) {
        others.addFirst(numbered);
        return;
      }
      waiting.put(key, new ArrayDeque<>(0));
    }
    send(key, numbered);
  }

  private void send(ByteBuffer key, Numbered sent) {
    CompletableFuture<Long> answer = put.apply(sent.row);
    // The returned stage is not needed, because its callback does not throw.
    var unused =
        answer.whenComplete(
            (version, failure) -> {
              Numbered next = nextOrNull(key, sent, failure);
              if (next != null) {
                send(key, next);
              }
            });
  }

  /** Handles an answer; returns the key's next row to send. */
  private synchronized @Nullable Numbered nextOrNull(
      ByteBuffer key, Numbered sent, @Nullable Throwable failure) {
    Deque<Numbered> others = Objects.requireNonNull(waiting.get(key));
    leave(sent, failure == null);
    if (failure == null) {
      while (!others.isEmpty() && others.getLast().lineNumber < sent.lineNumber) {
        leave(others.removeLast(), true);
      }
    } else if (!listener.onFailure(sent.lineNumber, failure)) {
      others.forEach(other -> leave(other, false));
      others.clear();
    }
    notifyAll();
    Numbered next = others.pollFirst();
    if (next == null) {
      waiting.remove(key);
    }
    return next;
  }

  private void leave(Numbered row, boolean confirmed) {
    rowsUnderWay--;
    bytesUnderWay -= row.bytes();
    if (confirmed) {
      confirmedRows++;
      confirmedBytes += row.bytes();
    }
  }

  /** Waits until every row has its answer. */
  public synchronized void awaitAnswers() throws InterruptedException {
    while (rowsUnderWay > 0) {
      wait();
    }
  }

  public synchronized long confirmedRows() {
    return confirmedRows;
  }

  /** Returns the size of all confirmed keys and values. */
  synchronized long confirmedBytes() {
    return confirmedBytes;
  }
}
