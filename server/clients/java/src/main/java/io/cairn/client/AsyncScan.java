package io.cairn.client;

import io.cairn.api.FailureStatus;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Reads a scan on a thread of the client. It counts as one outstanding call. */
final class AsyncScan {
  private AsyncScan() {}

  static <T> CompletableFuture<Long> start(
      ClientState client, ResumingScan<?, ?, T> scan, Consumer<? super T> action) {
    Objects.requireNonNull(action, "action");
    boolean isReplicaRead = !scan.isStrong();
    FailureStatus refusal = client.enterOrRefuse(isReplicaRead, false);
    if (refusal != null) {
      client.leave(isReplicaRead);
      return CompletableFuture.failedFuture(CairnException.of(refusal, null));
    }
    CompletableFuture<Long> result = new CompletableFuture<>();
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
          client.leave(isReplicaRead);
          client.callbacks().complete(result, count, failure);
        });
    return result;
  }
}
