package io.cairn.client;

import io.cairn.api.FailureStatus;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Reads a scan on a thread of the client. It counts as one outstanding call. A short scan takes the
 * thread only when its first page has come.
 */
final class AsyncScan {
  private AsyncScan() {}

  @SuppressWarnings("FutureReturnValueIgnored") // the scan reports the page's failure
  static <T> CompletableFuture<Long> start(
      ClientState client, ResumingScan<?, ?, T> scan, Consumer<? super T> action) {
    Objects.requireNonNull(action, "action");
    CompletableFuture<Long> result = new CompletableFuture<>();
    CompletableFuture<?> page = scan.askAheadOrNull();
    if (page != null) {
      page.whenComplete((_, _) -> read(client, scan, action, result, () -> {}));
      return result;
    }
    boolean isReplicaRead = !scan.isStrong();
    FailureStatus refusal = client.enterOrRefuse(isReplicaRead, false);
    if (refusal != null) {
      client.leave(isReplicaRead);
      return CompletableFuture.failedFuture(CairnException.of(refusal, null));
    }
    read(client, scan, action, result, () -> client.leave(isReplicaRead));
    return result;
  }

  private static <T> void read(
      ClientState client,
      ResumingScan<?, ?, T> scan,
      Consumer<? super T> action,
      CompletableFuture<Long> result,
      Runnable onEnd) {
    client
        .callbacks()
        .execute(() -> {
          long count = 0;
          Throwable failure = null;
          try (scan) {
            for (; scan.hasNext() && !result.isDone(); count++) {
              action.accept(scan.next());
            }
          } catch (Throwable failed) {
            failure = failed;
          }
          onEnd.run();
          client.callbacks().complete(result, count, failure);
        });
  }
}
