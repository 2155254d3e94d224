package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.KeyRange;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.reliability.bed.Cluster;
import io.cairn.replication.simulator.history.ConvergenceChecker.Entry;
import io.cairn.rig.NotInTimeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps a copy of a round's keys by a change feed while faults occur. In the end the copy must
 * equal the nodes' data, and no change may have arrived twice.
 */
final class FeedMirror implements AutoCloseable {
  private static final int MAX_COMPLAINTS = 20;

  private final Watch watch;
  private final Map<String, Entry> copy = new TreeMap<>(); // guarded by this

  /** The version of each key's last change. */
  private final Map<String, Long> versions = new HashMap<>(); // guarded by this

  private final List<String> violations = new ArrayList<>(); // guarded by this

  FeedMirror(CairnClient client, Registers registers) {
    watch =
        client.watch(
            WatchOptions.in(
                    registers.ranges().stream().map(Registers.Range::keys).toArray(KeyRange[]::new))
                .snapshotFirst(),
            this::take);
  }

  private synchronized void take(ChangeBatch batch) {
    for (Change change : batch.changes()) {
      if (change.type() == Change.Type.RANGE_DELETE) {
        copy.keySet().removeIf(key -> change.concerns(key.getBytes(UTF_8)));
        continue;
      }
      String key = new String(change.key(), UTF_8);
      Long before = versions.put(key, change.version());
      if (before != null && before >= change.version() && violations.size() < MAX_COMPLAINTS) {
        violations.add("the feed reported " + change + " after version " + before);
      }
      byte[] value = change.value();
      if (value == null) {
        copy.remove(key);
      } else {
        copy.put(key, new Entry(new String(value, UTF_8), change.version()));
      }
    }
  }

  private synchronized boolean isEqual(Map<String, Entry> content) {
    return copy.equals(content);
  }

  /** Returns what is wrong with the copy. Call it after all writes have ended. */
  List<String> check(Map<String, Entry> content, Cluster cluster) {
    try {
      cluster.await("a feed that has everything", 30, () -> isEqual(content));
    } catch (NotInTimeException differs) {
      synchronized (this) {
        violations.add("the feed's copy is " + copy + " instead of " + content);
        if (watch.ended().isCompletedExceptionally()) {
          violations.add("the feed has ended: " + watch.ended());
        }
      }
    }
    synchronized (this) {
      return List.copyOf(violations);
    }
  }

  @Override
  public void close() {
    watch.close();
  }
}
