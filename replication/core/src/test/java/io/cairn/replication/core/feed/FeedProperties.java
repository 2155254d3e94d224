package io.cairn.replication.core.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Feeds deliver exactly the right changes, whatever their keys, start positions and delays. */
class FeedProperties {

  private static final byte[] LETTERS = {0, 'a', 'b', (byte) 0xff};

  private static Key key(Random random) {
    byte[] key = new byte[1 + random.nextInt(3)];
    for (int i = 0; i < key.length; i++) {
      key[i] = LETTERS[random.nextInt(LETTERS.length)];
    }
    return Key.of(key);
  }

  private static KeySelection.Range range(Random random) {
    Key start = random.nextInt(4) == 0 ? Key.of(new byte[0]) : key(random);
    return switch (random.nextInt(4)) {
      case 0 -> new KeySelection.Range(start, Key.of(new byte[0]));
      case 1 -> new KeySelection.Range(start, key(random));
      case 2 -> new KeySelection.Range(start, afterPrefix(start));
      default -> {
        byte[] next = java.util.Arrays.copyOf(start.toByteArray(), start.length() + 1);
        yield new KeySelection.Range(start, Key.of(next));
      }
    };
  }

  private static Key afterPrefix(Key prefix) {
    byte[] end = prefix.toByteArray();
    int last = end.length - 1;
    while (last >= 0 && end[last] == (byte) 0xff) {
      last--;
    }
    end = java.util.Arrays.copyOf(end, last + 1);
    if (last >= 0) {
      end[last]++;
    }
    return Key.of(end);
  }

  private static KeySelection selection(Random random) {
    return random.nextInt(5) == 0
        ? KeySelection.ALL
        : KeySelection.of(
            IntStream.range(0, 1 + random.nextInt(3)).mapToObj(i -> range(random)).toList());
  }

  private static boolean has(KeySelection.Range range, Key key) {
    return range.start().compareTo(key) <= 0
        && (range.end().length() == 0 || key.compareTo(range.end()) < 0);
  }

  @Property(tries = 500)
  void aSelectionHasTheKeysOfItsRanges(@ForAll long seed) {
    Random random = new Random(seed);
    List<KeySelection.Range> ranges =
        IntStream.range(0, random.nextInt(5)).mapToObj(i -> range(random)).toList();
    KeySelection selection = KeySelection.of(ranges);
    for (int i = 0; i < 50; i++) {
      Key key = key(random);
      boolean expected = ranges.stream().anyMatch(range -> has(range, key));
      assertThat(selection.contains(key)).as("%s in %s", key, ranges).isEqualTo(expected);
      for (KeySelection.Range range : selection.ranges()) {
        if (has(range, key)) {
          Key prefix = ParkedFeeds.commonPrefix(range);
          assertThat(new Key(key.array(), 0, prefix.length())).isEqualTo(prefix);
        }
      }
    }
  }

  /** A subscriber with a copy of its keys. */
  private static final class Subscriber implements ShardFeed.Sink {
    private final NavigableMap<Key, Long> copy = new TreeMap<>();
    private final ShardFeed feed;
    private long lastChange = -1;
    private int room;

    Subscriber(KeySelection keys, FeedPosition position, NavigableMap<Key, Long> before) {
      feed = new ShardFeed(keys, position);
      copy.putAll(before);
      copy.keySet().removeIf(key -> !keys.contains(key));
    }

    @Override
    public boolean isFull() {
      return room == 0;
    }

    @Override
    public void change(OperationCursor change, long modifiedMillis) {
      room--;
      assertThat(change.offset()).as("nothing comes twice").isGreaterThan(lastChange);
      lastChange = change.offset();
      MemoryReplica.apply(copy, change);
    }

    @Override
    public void entry(FeedSource.Copy entry) {
      room--;
      Long before = copy.put(Key.of(entry.key()), ((MemoryReplica.Entries) entry).version());
      assertThat(before).as("nothing comes twice").isNull();
    }

    /**
     * Fails if the subscriber's copy of the data differs from the replica's state at the feed's
     * position.
     */
    void check(MemoryReplica replica, FeedPosition position) {
      assertThat(position.bound().offset()).isLessThanOrEqualTo(replica.highWatermark());
      NavigableMap<Key, Long> expected = replica.stateAt(position.bound().offset());
      Key copyFrom = position.copyFrom();
      expected
          .keySet()
          .removeIf(key ->
              !feed.keys().contains(key) || (copyFrom != null && key.compareTo(copyFrom) >= 0));
      assertThat(copy).isEqualTo(expected);
    }
  }

  @Property(tries = 500)
  void aFeedHasTheStateAtItsPositionAndAParkedOneMissesNothing(@ForAll long seed) {
    Random random = new Random(seed);
    MemoryReplica replica = new MemoryReplica();
    ParkedFeeds parked = new ParkedFeeds();
    List<Subscriber> subscribers = new ArrayList<>();
    List<ShardFeed> ready = new ArrayList<>();
    long epoch = 1;
    for (int step = 0; step < 300; step++) {
      switch (random.nextInt(9)) {
        case 0, 1 -> {
          epoch += random.nextInt(8) / 7;
          replica.append(epoch, operations(random));
        }
        case 2, 3 -> {
          replica.maybeCommit();
          parked.advance(replica, ready::add);
        }
        case 4 -> replica.maybeApply();
        case 5 -> {
          if (random.nextInt(4) == 0) {
            replica.maybeTrim();
          }
        }
        case 6 -> {
          if (subscribers.size() < 5) {
            Subscriber subscriber = subscribe(random, replica);
            subscribers.add(subscriber);
            parked.add(subscriber.feed);
            ready.add(subscriber.feed);
          }
        }
        default -> {
          if (!ready.isEmpty()) {
            ShardFeed feed = ready.remove(random.nextInt(ready.size()));
            Subscriber subscriber =
                subscribers.stream().filter(s -> s.feed == feed).findFirst().orElseThrow();
            if (!advance(subscriber, random.nextInt(5), replica, parked, ready)) {
              subscribers.remove(subscriber);
              parked.remove(feed);
            }
          }
        }
      }
      subscribers.forEach(each -> each.check(replica, parked.place(each.feed)));
    }
    for (int i = 0; i < 1_000; i++) {
      replica.maybeCommit();
      replica.maybeApply();
    }
    parked.advance(replica, ready::add);
    for (Subscriber subscriber : subscribers) {
      for (int i = 0; i < 2_000 && ready.contains(subscriber.feed); i++) {
        ready.remove(subscriber.feed);
        if (!advance(subscriber, 3, replica, parked, ready)) {
          break;
        }
      }
      subscriber.check(replica, parked.place(subscriber.feed));
      assertThat(ready).as("every feed catches up").doesNotContain(subscriber.feed);
    }
  }

  /** Returns false if the log no longer has the feed's next record. */
  private static boolean advance(
      Subscriber subscriber,
      int room,
      MemoryReplica replica,
      ParkedFeeds parked,
      List<ShardFeed> ready) {
    subscriber.room = room;
    ShardFeed.Progress progress = subscriber.feed.advance(replica, subscriber);
    if (progress == ShardFeed.Progress.STOPPED) {
      FeedStopReason obstacle = subscriber.feed.obstacleOrNull();
      if (obstacle == FeedStopReason.TRIMMED) {
        assertThat(subscriber.feed.place().bound().offset()).isLessThan(replica.startOffset());
        return false;
      }
      assertThat(obstacle).isEqualTo(FeedStopReason.AHEAD);
      ready.add(subscriber.feed);
    } else if (progress == ShardFeed.Progress.MORE || !parked.park(subscriber.feed, ready::add)) {
      ready.add(subscriber.feed);
    } else {
      parked.advance(replica, ready::add); // more may have been committed meanwhile
    }
    return true;
  }

  /**
   * A feed ends where its shard gives up some of its keys, and another feed continues with the
   * rest. A feed that loses no keys notices nothing.
   */
  @Property(tries = 500)
  void aFeedEndsWhereItsShardIsDivided(@ForAll long seed) {
    Random random = new Random(seed);
    MemoryReplica replica = new MemoryReplica();
    for (int i = random.nextInt(10); i >= 0; i--) {
      replica.append(1, operations(random));
      replica.maybeCommit();
      replica.maybeApply();
    }
    Subscriber subscriber = subscribe(random, replica);
    ParkedFeeds parked = new ParkedFeeds();
    parked.add(subscriber.feed);
    List<ShardFeed> ready = new ArrayList<>(List.of(subscriber.feed));
    for (int i = random.nextInt(6); i >= 0 && ready.remove(subscriber.feed); i--) {
      advance(subscriber, 3, replica, parked, ready);
    }
    replica.append(1, operations(random));
    long dividedAt = replica.endOffset();
    KeySelection.Range kept = new KeySelection.Range(Key.EMPTY, key(random));
    replica.divide(2, kept);
    for (int i = 0; i < 10; i++) {
      replica.append(2, List.of(Operation.noOp()));
      replica.maybeCommit();
      replica.maybeApply();
    }
    parked.advance(replica, ready::add);
    subscriber.room = Integer.MAX_VALUE;
    ShardFeed.Progress progress = ShardFeed.Progress.MORE;
    while (ready.contains(subscriber.feed) && progress == ShardFeed.Progress.MORE) {
      progress = subscriber.feed.advance(replica, subscriber);
    }
    boolean keepsAll = KeySelection.of(List.of(kept)).containsAll(subscriber.feed.keys());
    if (keepsAll) {
      assertThat(progress).isNotEqualTo(ShardFeed.Progress.STOPPED);
    } else {
      assertThat(progress).isEqualTo(ShardFeed.Progress.STOPPED);
      assertThat(subscriber.feed.obstacleOrNull()).isEqualTo(FeedStopReason.SPLIT);
      assertThat(subscriber.feed.place().bound().offset()).isEqualTo(dividedAt);
      subscriber.check(replica, subscriber.feed.place());
    }
  }

  /**
   * Another shard was merged into the feed's shard. The feed has a separate position for the merged
   * keys.
   */
  @Property(tries = 200)
  void aFeedEndsWhereItsShardGetsKeysThatItWants(@ForAll long seed) {
    Random random = new Random(seed);
    MemoryReplica replica = new MemoryReplica();
    KeySelection.Range few = new KeySelection.Range(Key.EMPTY, key(random));
    replica.divide(1, few);
    replica.maybeCommit();
    KeySelection wanted = selection(random);
    KeySelection had = wanted.and(KeySelection.of(List.of(few)));
    ShardFeed feed = new ShardFeed(wanted, replica.now(null).withKeys(few));
    ParkedFeeds parked = new ParkedFeeds();
    parked.add(feed);
    List<ShardFeed> woken = new ArrayList<>();
    Subscriber sink = new Subscriber(had, replica.now(null), new TreeMap<>());
    sink.room = Integer.MAX_VALUE;
    if (random.nextBoolean()) {
      assertThat(feed.advance(replica, sink)).isEqualTo(ShardFeed.Progress.CAUGHT_UP);
      assertThat(parked.park(feed, woken::add)).isTrue();
    } else {
      woken.add(feed);
    }
    long mergedAt = replica.endOffset();
    replica.divide(2, new KeySelection.Range(Key.EMPTY, Key.EMPTY));
    replica.maybeCommit();
    parked.advance(replica, woken::add);
    if (had.isSameAs(wanted)) {
      assertThat(woken.isEmpty() || feed.advance(replica, sink) == ShardFeed.Progress.CAUGHT_UP)
          .isTrue();
    } else {
      assertThat(woken).containsExactly(feed);
      assertThat(feed.advance(replica, sink)).isEqualTo(ShardFeed.Progress.STOPPED);
      assertThat(feed.obstacleOrNull()).isEqualTo(FeedStopReason.MERGED);
      assertThat(feed.place().bound().offset()).isEqualTo(mergedAt);
    }
  }

  /** A feed that stayed parked would look caught up, and send heartbeats for ever. */
  @Example
  void aLogThatCannotBeReadWakesTheParkedFeeds() {
    MemoryReplica replica = new MemoryReplica();
    Subscriber subscriber = new Subscriber(KeySelection.ALL, replica.now(null), new TreeMap<>());
    ParkedFeeds parked = new ParkedFeeds();
    parked.add(subscriber.feed);
    List<ShardFeed> woken = new ArrayList<>();
    advance(subscriber, 1, replica, parked, woken);
    replica.append(1, List.of(Operation.noOp()));
    replica.maybeCommit();
    replica.isDamaged = true;

    parked.advance(replica, woken::add);

    assertThat(woken).containsExactly(subscriber.feed);
    assertThatThrownBy(() -> subscriber.feed.advance(replica, subscriber))
        .isInstanceOf(ReplicaLog.LogFailedException.class);
  }

  private static Subscriber subscribe(Random random, MemoryReplica replica) {
    KeySelection keys = selection(random);
    if (random.nextBoolean()) {
      return new Subscriber(keys, replica.now(Key.EMPTY), new TreeMap<>());
    }
    FeedPosition now = replica.now(null);
    return new Subscriber(keys, now, replica.stateAt(now.bound().offset()));
  }

  private static List<byte[]> operations(Random random) {
    List<byte[]> operations = new ArrayList<>();
    for (int i = 0; i <= random.nextInt(4); i++) {
      Key key = key(random);
      ByteSource bytes = ByteSource.of(key.toByteArray());
      operations.add(
          switch (random.nextInt(10)) {
            case 0 -> Operation.noOp();
            case 1 -> {
              Key other = random.nextInt(4) == 0 ? Key.of(new byte[0]) : key(random);
              boolean inOrder = other.length() == 0 || key.compareTo(other) <= 0;
              ByteSource end = ByteSource.of(other.toByteArray());
              yield Operation.deleteRange(inOrder ? bytes : end, inOrder ? end : bytes, 0, 0);
            }
            case 2, 3 -> Operation.delete(bytes, 0, 0);
            default -> Operation.put(bytes, bytes, 0, 0);
          });
    }
    return operations;
  }
}
