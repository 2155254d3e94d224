package io.cairn.client;

import io.cairn.v1.Entry;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import io.cairn.v1.Seen;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain PageCalls pages} of a short {@link ResumingScan}, one after the other. For one
 * thread at a time.
 *
 * @param <T> an item: an entry or a key
 */
final class ScanPages<T> {
  private final ClientState client;
  private final Function<Entry, T> toItem;
  private final Supplier<PageRequest> nextRequest;
  private final Supplier<List<Seen>> seen;

  /** The page that was asked for, and has not been taken yet. */
  private @Nullable CompletableFuture<PageResponse> asked;

  private Iterator<Entry> entries = Collections.emptyIterator();
  private boolean isLast;

  /**
   * @param seen tells how far the client has seen the keys that are left, for each attempt
   */
  ScanPages(
      ClientState client,
      Function<Entry, T> toItem,
      Supplier<PageRequest> nextRequest,
      Supplier<List<Seen>> seen) {
    this.client = client;
    this.toItem = toItem;
    this.nextRequest = nextRequest;
    this.seen = seen;
  }

  /** Returns null at the end of the current page. */
  @Nullable T nextOrNull() {
    return entries.hasNext() ? toItem.apply(entries.next()) : null;
  }

  boolean isAtLastPage() {
    return isLast;
  }

  /**
   * Asks for the next page.
   *
   * @param mayWait true if the thread may wait for a free slot of the client
   */
  CompletableFuture<PageResponse> ask(boolean mayWait) {
    PageRequest request = nextRequest.get();
    Supplier<PageRequest> attempt =
        ConsistencyLevel.fromWire(request.getConsistency()) == ConsistencyLevel.SESSION
            ? () -> request.toBuilder().addAllSeen(seen.get()).build()
            : () -> request;
    CompletableFuture<PageResponse> call = PageCalls.of(client, request, attempt).start(mayWait);
    asked = call;
    return call;
  }

  /** Waits for the next page, and makes it the current one. */
  PageResponse take() throws InterruptedException, ExecutionException {
    client.callbacks().requireMayBlock();
    PageResponse page = AnswerPolling.OF_PROCESS.get(asked == null ? ask(true) : asked);
    asked = null;
    entries = page.getEntriesList().iterator();
    isLast = !page.hasRest();
    return page;
  }

  void cancel() {
    if (asked != null) {
      asked.cancel(true);
    }
  }
}
