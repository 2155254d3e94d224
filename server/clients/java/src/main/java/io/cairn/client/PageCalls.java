package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.PageLimits;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import java.util.Arrays;
import java.util.function.Supplier;

/**
 * Makes the calls of a short scan. A <i>page</i> has the scan's entries of one shard, and is
 * routed, batched and retried like a get.
 */
final class PageCalls {
  private PageCalls() {}

  static boolean canServe(ScanOptions options) {
    return options.limit() > 0 && options.limit() <= PageLimits.ENTRIES && !options.oneMoment();
  }

  /** True if a page failed only because it is too large, or its node is of release 0.7. */
  static boolean needsStream(CairnException failed) {
    return failed.reason() == Failure.ANSWER_TOO_LARGE
        || failed.reason() == Failure.UNIMPLEMENTED
        || failed.reason() == Failure.INVALID_OPERATION;
  }

  /**
   * Returns a call that has not started.
   *
   * @param page the request, as far as it decides the route
   * @param attempt makes the request of each attempt, when the shard map is known
   */
  static Call<PageRequest, PageResponse, PageResponse> of(
      ClientState client, PageRequest page, Supplier<PageRequest> attempt) {
    byte[] from =
        from(KeyRange.fromWire(page.getRange()), page.getAfter().toByteArray(), page.getReverse());
    Consistency level = page.getConsistency();
    boolean toLeader = ConsistencyLevel.fromWire(level) == ConsistencyLevel.STRONG;
    Route route =
        page.getReverse()
            ? Route.toShardBefore(client, from, toLeader)
            : Route.toShardOf(client, from, toLeader);
    return new Call<>(client, Rpc.PAGE, route, null, _ -> attempt.get(), client.timer().nanoTime());
  }

  /**
   * Returns where a scan goes on: the first key that is left of the range, or in reverse the end of
   * what is left.
   */
  static byte[] from(KeyRange range, byte[] after, boolean reverse) {
    if (reverse) {
      byte[] end = range.end();
      boolean isBefore =
          after.length > 0 && (end.length == 0 || Arrays.compareUnsigned(after, end) < 0);
      return isBefore ? after : end;
    }
    byte[] next = after.length == 0 ? after : Arrays.copyOf(after, after.length + 1);
    byte[] start = range.start();
    return Arrays.compareUnsigned(next, start) > 0 ? next : start;
  }
}
