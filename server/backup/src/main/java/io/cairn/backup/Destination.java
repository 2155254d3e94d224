package io.cairn.backup;

import com.google.protobuf.ByteString;
import io.cairn.api.FeedCursors;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Changes;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.SplitShard;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * The target of a restore: a key range in the cluster that it writes to. The restore asks it which
 * keys and versions are there already, and lets it split the shards in advance. The <i>cut</i> is
 * the restore point that is being restored.
 */
final class Destination {

  /** The longest wait for one split. */
  private static final long SPLIT_NANOS = Duration.ofSeconds(30).toNanos();

  private static final long POLL_MILLIS = 20;
  private static final int PAGE_KEYS = 1000;

  private final CairnClient client;
  private final KeyRange keys;
  private final byte[] end;
  private final List<Range> ranges;

  /**
   * @param ranges the parts of {@code keys} for which the cut has data
   */
  Destination(CairnClient client, Range keys, List<Range> ranges) {
    this.client = client;
    this.keys = of(keys);
    end = keys.end().toByteArray();
    this.ranges = ranges;
  }

  static KeyRange of(Range keys) {
    return keys.start().length() == 0 && keys.end().length() == 0
        ? KeyRange.all()
        : KeyRange.between(keys.start().toByteArray(), keys.end().toByteArray());
  }

  List<Range> ranges() {
    return ranges;
  }

  boolean hasKeys() {
    return ranges.stream().anyMatch(range -> count(ScanOptions.in(of(range)).limit(1)) > 0);
  }

  long countKeys() {
    return ranges.stream().mapToLong(range -> count(ScanOptions.in(of(range)))).sum();
  }

  private long count(ScanOptions scan) {
    try (CloseableIterator<byte[]> found = client.keys(scan)) {
      return found.stream().count();
    }
  }

  /**
   * Returns a predicate that tells whether the cluster has a key. It scans the keys page by page,
   * so it must be asked in key order.
   */
  Predicate<byte[]> liveKeys() {
    return new Predicate<>() {
      private final NavigableSet<byte[]> page = new TreeSet<>(Arrays::compareUnsigned);
      private boolean isLastPage;

      @Override
      public boolean test(byte[] key) {
        if (!isLastPage && page.ceiling(key) == null) {
          page.clear();
          try (CloseableIterator<byte[]> found =
              client.keys(ScanOptions.in(KeyRange.between(key, end)).limit(PAGE_KEYS))) {
            found.forEachRemaining(page::add);
          }
          isLastPage = page.size() < PAGE_KEYS;
        }
        return page.contains(key);
      }
    };
  }

  /**
   * True if a key could get a lower version than it had in the cut. The cursor of a new watch has
   * the high watermark of every shard, whichever nodes have them.
   */
  boolean wouldLowerVersions(List<Span> cut) {
    try (Changes changes = client.watch(WatchOptions.in(keys).keysOnly())) {
      ByteString cursor = ByteString.copyFrom(changes.next().cursor());
      for (FeedPosition place :
          Objects.requireNonNull(FeedCursors.readOrNull(cursor)).cursor().places()) {
        for (Span span : cut) {
          boolean sharesKeys = !place.namesKeys() || place.keys().overlaps(span.keys());
          if (sharesKeys && place.bound().offset() < span.bound().offset()) {
            return true;
          }
        }
      }
      return false;
    }
  }

  /** False if every node holds every shard, so that more shards would only slow down writes. */
  boolean canSpread() {
    DescribeResponse cluster = client.describe();
    long nodes =
        cluster.getNodesList().stream()
            .filter(node -> node.getAlive() && !node.getLeaving())
            .count();
    return cluster.getShardsList().stream().anyMatch(shard -> shard.getReplicasCount() < nodes);
  }

  /**
   * Splits the shards where the cut's ranges begin, so that placement can spread them before they
   * fill. Returns false if the cluster did not make all splits.
   *
   * @param onSplit receives the number of ranges that are done
   */
  boolean splitAt(List<Span> cut, IntConsumer onSplit) throws InterruptedException {
    DescribeResponse before = client.describe();
    for (int i = 1; i < cut.size(); i++) {
      ByteString key = ByteString.copyFrom(cut.get(i).keys().start().toByteArray());
      if (!beginsShard(before, key) && !split(key)) {
        return false;
      }
      onSplit.accept(i);
    }
    return true;
  }

  private boolean split(ByteString key) throws InterruptedException {
    long beganNanos = System.nanoTime();
    boolean isAsked = false;
    do {
      try {
        if (!isAsked) {
          client.change(
              ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(key)).build());
          isAsked = true;
        }
      } catch (CairnException refused) {
        // The shard may still be busy with the split before, or with a move.
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      if (beginsShard(client.describe(), key)) {
        return true;
      }
    } while (System.nanoTime() - beganNanos < SPLIT_NANOS);
    return false;
  }

  private static boolean beginsShard(DescribeResponse cluster, ByteString key) {
    return cluster.getShardsList().stream().anyMatch(shard -> shard.getStart().equals(key));
  }
}
