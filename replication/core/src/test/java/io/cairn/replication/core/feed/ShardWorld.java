package io.cairn.replication.core.feed;

import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The committed logs of a cluster whose shards split and merge by the real metadata. Each of three
 * nodes knows them as they were when it last caught up.
 */
final class ShardWorld {
  static final List<Key> KEYS =
      IntStream.range(0, 12).mapToObj(i -> Key.of(new byte[] {(byte) ('a' + i)})).toList();

  /** A change of a key. */
  record Version(long offset, boolean isPut) {}

  /** A log, which begins after the record {@code before} if its shard was split off. */
  private record Log(@Nullable LogRecord before, List<LogRecord> records) {}

  final Map<Key, List<Version>> versions = new TreeMap<>();
  final List<Node> nodes = List.of(new Node(1), new Node(2), new Node(3));
  ClusterMetadata metadata = ClusterMetadata.empty();
  private final Map<Integer, Log> logs = new TreeMap<>();
  private final int remembered;

  /**
   * @param remembered the number of merged shards that the metadata keeps
   */
  ShardWorld(int remembered) {
    this.remembered = remembered;
    KEYS.forEach(key -> versions.put(key, new ArrayList<>()));
    for (int id = 1; id <= nodes.size(); id++) {
      UUID disk = new UUID(0, id);
      apply(
          new NodeChange.Register(
              new ProcessId(id, disk, 1), List.of("n" + id), metadata.version(), Release.UNKNOWN));
      apply(new NodeChange.Ready(new ProcessId(id, disk, 1), List.of()));
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    logs.put(0, new Log(null, new ArrayList<>()));
    openEpoch(0);
    nodes.forEach(Node::catchUp);
  }

  private void apply(MetadataChange change) {
    metadata = ((ChangeResult.Applied) metadata.apply(change)).metadata();
  }

  private ShardMetadata shard(int number) {
    return Objects.requireNonNull(metadata.shards().get(number));
  }

  private Log log(int shard) {
    return Objects.requireNonNull(logs.get(shard));
  }

  private @Nullable LogRecord lastOrNull(int shard) {
    List<LogRecord> records = log(shard).records;
    return records.isEmpty() ? log(shard).before : records.getLast();
  }

  Bound end(int shard) {
    LogRecord last = Objects.requireNonNull(lastOrNull(shard));
    return new Bound(shard, last.epoch(), last.endOffset());
  }

  int ownerOf(Key key) {
    return metadata.shards().values().stream()
        .filter(shard -> metadata.keysOf(shard).contains(key))
        .findFirst()
        .orElseThrow()
        .shard();
  }

  private void append(int shard, LogRecord.Type type, List<byte[]> operations) {
    LogRecord last = lastOrNull(shard);
    long offset = last == null ? 0 : last.endOffset();
    int crc = last == null ? 0 : last.crc();
    log(shard).records.add(LogRecord.of(type, shard(shard).epoch(), offset, crc, 5, operations));
    nodes.get(shard(shard).leader() - 1).catchUp();
  }

  private void openEpoch(int shard) {
    KeySelection.Range keys = metadata.keysOf(shard(shard)).ranges().get(0);
    append(
        shard,
        LogRecord.Type.EPOCH_START,
        List.of(Operation.epochStart(0), Operation.keepRange(keys.start(), keys.end())));
  }

  /** Changes a key once for each element, in one record: true is a put, false a delete. */
  void write(Key key, List<Boolean> puts) {
    int shard = ownerOf(key);
    ByteSource bytes = ByteSource.of(key.toByteArray());
    List<byte[]> operations = new ArrayList<>();
    for (boolean isPut : puts) {
      history(key).add(new Version(end(shard).offset() + operations.size(), isPut));
      operations.add(
          isPut
              ? Operation.put(bytes, bytes, Operation.NO_CLIENT, 0)
              : Operation.delete(bytes, Operation.NO_CLIENT, 0));
    }
    append(shard, LogRecord.Type.DATA, operations);
  }

  List<Version> history(Key key) {
    return Objects.requireNonNull(versions.get(key));
  }

  void changeLeader(int number) {
    apply(new IsrChange.Transfer(number, shard(number).epoch(), shard(number).leader() % 3 + 1));
    openEpoch(number);
  }

  void maybeSplit(Key at) {
    int number = ownerOf(at);
    if (shard(number).start().equals(at)) {
      return;
    }
    apply(new SplitChange.PlanSplit(number, at));
    ShardMetadata old = shard(number);
    LogRecord last = Objects.requireNonNull(lastOrNull(number));
    int child = metadata.nextNumber();
    apply(
        new SplitChange.Split(
            number, old.leader(), old.epoch(), old.version(), last.epoch(), last.endOffset(), 0));
    logs.put(child, new Log(last, new ArrayList<>()));
    openEpoch(number);
    openEpoch(child);
  }

  void merge(int number, int into) {
    Bound end = end(number);
    while (end(into).offset() < end.offset()) {
      append(into, LogRecord.Type.DATA, List.of(Operation.noOp(), Operation.noOp()));
    }
    MergePlan plan = MergePlan.of(shard(number), shard(into), end(into).offset());
    apply(new MergeChange.PlanMerge(number, plan));
    ShardMetadata old = shard(number);
    apply(
        new MergeChange.Merge(
            number, old.leader(), old.epoch(), old.version(), end.epoch(), end.offset()));
    List<MergedShard> merged = metadata.former().merged();
    ClusterMetadata m = metadata;
    FormerShards former =
        new FormerShards(
            m.former().numbers(),
            merged.subList(Math.max(0, merged.size() - remembered), merged.size()));
    metadata =
        new ClusterMetadata(
            m.version(), m.level(), m.settings(), m.nodes(), m.shards(), m.forgotten(), former);
    openEpoch(into);
  }

  /** A node, with the metadata and the replicas that it has. */
  final class Node {
    final int id;
    ClusterMetadata known = ClusterMetadata.empty();
    private final Map<Integer, Replica> replicas = new TreeMap<>();

    private Node(int id) {
      this.id = id;
    }

    void catchUp() {
      known = metadata;
      replicas.keySet().retainAll(known.shards().keySet());
      for (int shard : known.shards().keySet()) {
        Replica replica = replicas.computeIfAbsent(shard, s -> new Replica(log(s), 0));
        replica.count = log(shard).records.size();
      }
    }

    /** Replaces a replica by a snapshot, as when the shard has moved to this node. */
    void rebuild(int shard) {
      catchUp();
      replicas.put(shard, new Replica(log(shard), log(shard).records.size()));
    }

    @Nullable FeedSource replicaOrNull(int shard) {
      return replicas.get(shard);
    }
  }

  /** The records of a log from {@code first} to below {@code count}, and the store after them. */
  private final class Replica implements FeedSource {
    private final Log log;
    private final int first;
    private int count;

    Replica(Log log, int first) {
      this.log = log;
      this.first = first;
      count = first;
    }

    @Override
    public long highWatermark() {
      return log.records.get(count - 1).endOffset();
    }

    @Override
    public List<EpochStart> epochHistory() {
      LogRecord before = first == 0 ? log.before : log.records.get(first - 1);
      EpochHistory history =
          new EpochHistory(
              before == null
                  ? List.of()
                  : List.of(new EpochStart(before.epoch(), before.endOffset())));
      log.records.subList(first, count).forEach(r -> history.append(r.epoch(), r.baseOffset()));
      return history.entries();
    }

    @Override
    public ReplicaLog.Reader read(long fromOffset) {
      if (fromOffset < startOffset() || fromOffset > highWatermark()) {
        throw new ReplicaLog.OffsetOutOfRangeException("not in the log");
      }
      return new ReplicaLog.Reader() {
        private int next = first;

        @Override
        public @Nullable LogRecord nextOrNull() {
          while (next < count && log.records.get(next).endOffset() <= fromOffset) {
            next++;
          }
          return next < count ? log.records.get(next++) : null;
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public Copy copy(KeySelection.Range range) {
      NavigableMap<Key, Long> store = new TreeMap<>();
      for (Key key : KEYS) {
        history(key).stream()
            .filter(version -> range.contains(key) && version.offset < highWatermark())
            .reduce((older, newer) -> newer)
            .filter(Version::isPut)
            .ifPresent(version -> store.put(key, version.offset));
      }
      Iterator<Map.Entry<Key, Long>> entries = store.entrySet().iterator();
      return new MemoryReplica.Entries(entries, highWatermark());
    }
  }
}
