package io.cairn.node.kv.read;

import com.google.protobuf.ByteString;
import io.cairn.client.Relay;
import io.cairn.node.access.Principals;
import io.cairn.node.forward.Forwarder;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.Consistency;
import io.cairn.v1.MultiGetRequest;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Deletes the {@link OverdueKeys} of a snapshot read at their current leaders. The snapshot
 * outlasts splits and leader changes, so its own replica may no longer be able to delete them. A
 * STRONG read finds the keys' leaders, and deletes the overdue keys that it meets.
 */
record CurrentLeaders(Forwarder forwarder) {
  /** Lasts through a failover, and ends before a client with the default deadline gives up. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long RETRY_MILLIS = 100;

  /**
   * Does not block.
   *
   * @param endOffset of the snapshot. A version from there on is a new value, which stays.
   * @param then learns whether all earlier versions are gone for good; on any thread
   */
  void expire(List<Key> keys, long endOffset, Consumer<Boolean> then) {
    try {
      forwarder.threads().execute(() -> then.accept(readUntilGone(keys, endOffset)));
    } catch (RejectedExecutionException stopped) {
      then.accept(false);
    }
  }

  private boolean readUntilGone(List<Key> keys, long endOffset) {
    Relay relay = forwarder.relayOrNull(Principals.NONE);
    long deadlineNanos = System.nanoTime() + TIMEOUT_NANOS;
    List<Key> left = keys;
    int count = keys.size();
    while (relay != null && !left.isEmpty() && deadlineNanos - System.nanoTime() > 0) {
      List<Key> part = left.subList(0, Math.min(count, left.size()));
      MultiGetRequest.Builder read =
          MultiGetRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STRONG);
      part.forEach(key -> read.addKeys(ByteString.copyFrom(key.toByteArray())));
      try {
        var found = relay.multiGet(read.build(), deadlineNanos - System.nanoTime()).get();
        if (found.getValuesList().stream()
            .anyMatch(each -> each.hasValue() && each.getValue().getVersion() < endOffset)) {
          Thread.sleep(RETRY_MILLIS); // the shard accepts no writes at present
        } else {
          left = left.subList(part.size(), left.size());
        }
      } catch (ExecutionException refused) {
        count = part.size() / 2; // the keys or their new values may exceed a limit
        if (count == 0) {
          return false;
        }
      } catch (InterruptedException stopped) {
        return false;
      }
    }
    return left.isEmpty();
  }
}
