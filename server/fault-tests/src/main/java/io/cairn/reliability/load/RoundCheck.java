package io.cairn.reliability.load;

import com.google.protobuf.ByteString;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Roles;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.ConvergenceChecker;
import io.cairn.replication.simulator.history.ConvergenceChecker.Entry;
import io.cairn.replication.simulator.history.LinearizabilityChecker;
import io.cairn.replication.simulator.history.OperationRecord;
import io.cairn.replication.simulator.history.SessionChecker;
import io.cairn.rig.NotInTimeException;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The checks after a round, when the cluster has recovered. */
final class RoundCheck {
  private static final int MAX_COMPLAINTS = 20;

  private final Recorder recorder;
  private final List<String> violations = new ArrayList<>();
  private final List<String> lost = new ArrayList<>();
  private long operations;

  /**
   * The start keys of all shards so far. Keys between two neighbouring start keys have always been
   * in the same shard.
   */
  private final List<String> starts;

  private RoundCheck(Recorder recorder, List<String> starts) {
    this.recorder = recorder;
    this.starts = starts;
  }

  /**
   * @param violations broken guarantees, one text each
   * @param lost confirmed STRONG writes that are gone
   * @param operations number of STRONG operations that were checked for linearizability
   * @param content the keys and entries that the nodes hold
   */
  record Found(
      List<String> violations, List<String> lost, long operations, Map<String, Entry> content) {}

  /**
   * Checks the history and the nodes' contents. The history must end with a STRONG read of each
   * key.
   */
  static Found check(Registers registers, Cluster cluster, Roles roles) {
    RoundCheck check = new RoundCheck(registers.recorder(), roles.starts());
    return check.found(check.agreedContent(registers, cluster, roles));
  }

  /** Checks a history against this content, without asking the nodes. */
  static Found check(Recorder recorder, Map<String, Entry> content) {
    RoundCheck check = new RoundCheck(recorder, List.of(""));
    return check.found(content);
  }

  private Found found(Map<String, Entry> content) {
    history(content);
    return new Found(violations, lost, operations, content);
  }

  private void history(Map<String, Entry> content) {
    linearizability();
    sessions();
    versions();
    lostWrites(content);
  }

  /**
   * Waits until all replicas have the same content, and returns it. EVENTUAL reads show each node's
   * own data.
   */
  private Map<String, Entry> agreedContent(Registers registers, Cluster cluster, Roles roles) {
    Map<Integer, Map<String, Entry>> states = new TreeMap<>();
    try {
      cluster.await(
          "equal contents of all nodes",
          30,
          () -> {
            states.clear();
            registers
                .ranges()
                .forEach(range -> readReplicas(range, cluster, roles.newest(), states));
            return ConvergenceChecker.check(states).isOk();
          });
    } catch (NotInTimeException differ) {
      violations.add(ConvergenceChecker.check(states).toString());
    }
    return states.getOrDefault(1, Map.of());
  }

  /** Fills {@code states}: entry n gets the content of the n-th replica of every shard. */
  private static void readReplicas(
      Registers.Range range,
      Cluster cluster,
      DescribeResponse view,
      Map<Integer, Map<String, Entry>> states) {
    TreeMap<String, List<Integer>> replicas = new TreeMap<>();
    view.getShardsList()
        .forEach(shard -> replicas.put(shard.getStart().toStringUtf8(), shard.getReplicasList()));
    int most = replicas.values().stream().mapToInt(List::size).max().orElseThrow();
    replicas.putIfAbsent(range.end(), List.of());
    String start = range.start();
    for (String end : replicas.subMap(start, false, range.end(), true).keySet()) {
      List<Integer> nodes = replicas.floorEntry(start).getValue();
      for (int i = 0; i < most; i++) {
        states
            .computeIfAbsent(i + 1, _ -> new HashMap<>())
            .putAll(content(cluster.member(nodes.get(i % nodes.size())), start, end));
      }
      start = end;
    }
  }

  private static Map<String, Entry> content(Member member, String start, String end) {
    Map<String, Entry> content = new HashMap<>();
    try {
      Iterator<ScanResponse> chunks =
          KvGrpc.newBlockingStub(member.channel())
              .withDeadlineAfter(10, TimeUnit.SECONDS)
              .scan(
                  ScanRequest.newBuilder()
                      .setRange(
                          KeyRange.newBuilder()
                              .setStart(ByteString.copyFromUtf8(start))
                              .setEnd(ByteString.copyFromUtf8(end)))
                      .setConsistency(io.cairn.v1.Consistency.CONSISTENCY_EVENTUAL)
                      .build());
      chunks.forEachRemaining(chunk ->
          chunk
              .getEntriesList()
              .forEach(entry ->
                  content.put(
                      entry.getKey().toStringUtf8(),
                      new Entry(
                          entry.getValue().getData().toStringUtf8(),
                          entry.getValue().getVersion()))));
    } catch (StatusRuntimeException failed) {
      content.put("(no answer)", new Entry(failed.toString(), member.id()));
    }
    return content;
  }

  private void linearizability() {
    LinearizabilityChecker.Result result =
        new LinearizabilityChecker().check(recorder.operations());
    operations = result.operations();
    if (!result.isOk()) {
      violations.add(result.verdict() + ": " + result.explanation());
    }
  }

  private void sessions() {
    SessionChecker.check(recorder.operations()).stream()
        .limit(MAX_COMPLAINTS)
        .forEach(violation -> violations.add(violation.toString()));
  }

  /**
   * Checks the versions of confirmed STRONG writes. In a shard no version is used twice, and later
   * writes have larger versions. Each value has only one version: a second one would mean that its
   * write was applied twice.
   */
  private void versions() {
    Map<String, Long> ofValue = new HashMap<>();
    Map<Integer, List<OperationRecord>> writes = new HashMap<>();
    for (OperationRecord operation : recorder.operations()) {
      Long version = recorder.versionOrNull(operation);
      if (version == null || operation.invocation().level() != Consistency.STRONG) {
        continue;
      }
      String value = valueOrNull(operation);
      if (value != null) {
        Long other = ofValue.putIfAbsent(value, version);
        if (other != null && !other.equals(version)) {
          violations.add(value + " is there twice, as " + other + " and as " + version);
        }
      }
      if (operation.invocation().action().kind() != Action.Kind.READ) {
        writes.computeIfAbsent(shard(operation), s -> new ArrayList<>()).add(operation);
      }
    }
    writes.values().forEach(this::versionsOfShard);
  }

  private static @Nullable String valueOrNull(OperationRecord operation) {
    return operation.invocation().action().kind() == Action.Kind.READ
        ? operation.answer().value()
        : operation.invocation().action().value();
  }

  private int shard(OperationRecord operation) {
    String key = operation.invocation().key();
    return (int) starts.stream().filter(start -> start.compareTo(key) <= 0).count();
  }

  private long version(OperationRecord operation) {
    Long version = recorder.versionOrNull(operation);
    return version == null ? Recorder.Told.NO_VERSION : version;
  }

  private void versionsOfShard(List<OperationRecord> writes) {
    List<OperationRecord> byReturn = new ArrayList<>(writes);
    byReturn.sort(Comparator.comparingLong(OperationRecord::returnTime));
    List<OperationRecord> byInvocation = new ArrayList<>(writes);
    byInvocation.sort(Comparator.comparingLong(OperationRecord::invokeTime));
    Map<Long, OperationRecord> byVersion = new HashMap<>();
    OperationRecord newest = null;
    int returned = 0;
    for (OperationRecord write : byInvocation) {
      while (byReturn.get(returned).returnTime() < write.invokeTime()) {
        OperationRecord before = byReturn.get(returned++);
        newest = newest == null || version(before) > version(newest) ? before : newest;
      }
      if (newest != null && version(newest) >= version(write)) {
        violations.add("versions go back from " + newest + " to " + write);
      }
      OperationRecord same = byVersion.putIfAbsent(version(write), write);
      if (same != null) {
        violations.add("two writes have version " + version(write) + ": " + same + ", " + write);
      }
    }
  }

  /** Checks that the newest confirmed STRONG write of each key, or a newer one, is there. */
  private void lostWrites(Map<String, Entry> content) {
    Map<String, OperationRecord> newest = new HashMap<>();
    Map<String, List<OperationRecord>> removals = new HashMap<>();
    List<OperationRecord> clears = new ArrayList<>();
    for (OperationRecord operation : recorder.operations()) {
      Action.Kind kind = operation.invocation().action().kind();
      boolean strong = operation.invocation().level() == Consistency.STRONG;
      String key = operation.invocation().key();
      Answer.Outcome outcome = operation.answer().outcome();
      if (kind == Action.Kind.READ || outcome == Answer.Outcome.FAILED) {
        continue;
      }
      if (kind == Action.Kind.CLEAR) {
        clears.add(operation);
      } else if (kind == Action.Kind.DELETE) {
        removals.computeIfAbsent(key, k -> new ArrayList<>()).add(operation);
      }
      if (kind != Action.Kind.CLEAR && strong && outcome == Answer.Outcome.OK) {
        newest.merge(key, operation, (a, b) -> version(a) > version(b) ? a : b);
      }
    }
    newest.forEach((key, write) -> {
      List<OperationRecord> mayExplain = new ArrayList<>(removals.getOrDefault(key, List.of()));
      clears.stream().filter(clear -> covers(clear, key)).forEach(mayExplain::add);
      if (isLost(write, content.get(key), mayExplain)) {
        lost.add(write + " is lost; there is " + content.get(key));
      }
    });
  }

  private static boolean covers(OperationRecord clear, String key) {
    String end = clear.invocation().action().value();
    return clear.invocation().key().compareTo(key) <= 0 && (end == null || key.compareTo(end) < 0);
  }

  private boolean isLost(
      OperationRecord write, @Nullable Entry found, List<OperationRecord> mayExplain) {
    if (found != null) {
      boolean same = found.value().equals(write.invocation().action().value());
      return found.version() < version(write) || (found.version() == version(write) && !same);
    }
    return write.invocation().action().kind() == Action.Kind.WRITE
        && mayExplain.stream()
            .noneMatch(removal -> {
              long version = version(removal);
              return version == Recorder.Told.NO_VERSION
                  ? removal.returnTime() > write.invokeTime()
                  : version > version(write);
            });
  }
}
