package io.cairn.node.cluster;

import com.google.common.collect.Maps;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.PeerCalls;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.peer.v1.AccessAnswer;
import io.cairn.peer.v1.AccessQuestion;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import io.cairn.v1.ChangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks an operator's change before it is proposed, by asking the affected nodes whether their
 * disks allow it. The metadata cannot tell that. A node objects to leading a shard of which it has
 * no store, and to a split that does not fit on its disk. Before a leader is forced, {@link
 * ForcedLeaderRule} also compares the replicas' logs. Questions to other nodes travel in the same
 * RPC as those of {@link AccessExchange}. Thread-safe.
 *
 * @param reserveBytes the free space below which this node refuses puts
 * @param shards gives null until they are open
 * @param network null for a standalone node
 */
public record ChangePreflight(
    DataDirectory directory,
    long reserveBytes,
    Supplier<ClusterMetadata> metadata,
    Supplier<@Nullable Shards> shards,
    @Nullable PeerNetwork network,
    Executor diskThread) {
  private static final long TIMEOUT_MILLIS = 2_000;

  /** The answer of a node that does not object. */
  private static final String NO_OBJECTION = "";

  // Asking

  /** Calls {@code then} unless a node objects. */
  @SuppressWarnings("FutureReturnValueIgnored") // no answer completes exceptionally
  public void check(ChangeRequest change, Runnable then, Consumer<FailureStatus> otherwise) {
    ClusterMetadata now = metadata.get();
    ShardMetadata shard = shardOrNull(change, now);
    Map<Integer, CompletableFuture<AccessAnswer>> asked = new TreeMap<>();
    for (int id : shard == null ? List.<Integer>of() : shard.replicas()) {
      // The metadata may be old: the quorum may soon count a node as running that has just started.
      if (change.hasForceLeader() || isAlive(now.nodes().get(id))) {
        asked.put(id, ask(id, change));
      }
    }
    if (shard == null || asked.isEmpty()) {
      then.run();
      return;
    }
    CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> {
          Map<Integer, AccessAnswer> answers = Maps.transformValues(asked, CompletableFuture::join);
          String objection = verdictOrNull(change, now, shard, answers);
          if (objection == null) {
            then.run();
          } else {
            otherwise.accept(refusal(objection));
          }
        });
  }

  private static @Nullable String verdictOrNull(
      ChangeRequest change,
      ClusterMetadata now,
      ShardMetadata shard,
      Map<Integer, AccessAnswer> answers) {
    int target = change.getForceLeader().getNodeId();
    for (Map.Entry<Integer, AccessAnswer> answer : answers.entrySet()) {
      String objection = objectionIn(answer.getValue());
      if (!objection.equals(NO_OBJECTION)
          && (!change.hasForceLeader() || answer.getKey() == target)) {
        return objection;
      }
    }
    return change.hasForceLeader()
        ? ForcedLeaderRule.objectionOrNull(now, shard, target, answers)
        : null;
  }

  private int self() {
    return directory.identity().nodeId();
  }

  private static boolean isAlive(@Nullable NodeMetadata node) {
    return node != null && node.alive();
  }

  /** Returns the shard that the change would split, or for which it would force a leader. */
  private static @Nullable ShardMetadata shardOrNull(ChangeRequest change, ClusterMetadata now) {
    if (change.hasForceLeader()) {
      return now.shards().get(change.getForceLeader().getShard());
    }
    Key at = Key.of(change.getSplitShard().getAt().toByteArray());
    return now.shards().values().stream()
        .filter(shard -> shard.start().compareTo(at) < 0 && now.keysOf(shard).contains(at))
        .findFirst()
        .orElse(null);
  }

  /** A node that does not answer does not prevent a split, but it cannot be forced to lead. */
  private CompletableFuture<AccessAnswer> ask(int nodeId, ChangeRequest change) {
    AccessAnswer ifSilent =
        answerWith(
                change.hasForceLeader()
                    ? "Node "
                        + nodeId
                        + " does not say whether it has the shard: start it, or try again."
                    : NO_OBJECTION)
            .build();
    CompletableFuture<AccessAnswer> answer = new CompletableFuture<>();
    if (nodeId == self()) {
      diskThread.execute(() -> answer.complete(answerTo(change)));
    } else {
      AccessQuestion question =
          AccessQuestion.newBuilder()
              .setClusterId(directory.identity().clusterId())
              .setFromNodeId(self())
              .setChange(change)
              .build();
      PeerCalls.<AccessAnswer>call(
          network,
          nodeId,
          TIMEOUT_MILLIS,
          (stub, observer) -> stub.checkAccess(question, observer),
          (theirs, _) -> answer.complete(theirs != null ? theirs : ifSilent));
    }
    return answer.completeOnTimeout(ifSilent, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static String objectionIn(AccessAnswer answer) {
    return answer.hasRefusal() ? answer.getRefusal().getMessage() : NO_OBJECTION;
  }

  // Answering

  /** True if the question is about this node's disk, and not about a caller's permissions. */
  static boolean isFor(AccessQuestion question) {
    return question.hasChange() && question.getPrincipal().isEmpty();
  }

  void answer(AccessQuestion question, Consumer<AccessAnswer> then) {
    diskThread.execute(() -> then.accept(answerTo(question.getChange())));
  }

  private AccessAnswer answerTo(ChangeRequest change) {
    AccessAnswer.Builder answer = answerWith(objection(change));
    Shard shard = change.hasForceLeader() ? heldOrNull(change.getForceLeader().getShard()) : null;
    if (shard != null) {
      ReplicaStatus status = shard.status();
      answer.setLogEpoch(status.logEpoch()).setLogEndOffset(status.logEndOffset());
    }
    return answer.build();
  }

  private @Nullable Shard heldOrNull(int number) {
    Shards opened = shards.get();
    Shard shard = opened == null ? null : opened.openOrNull(number);
    return shard != null && shard.isHeld() ? shard : null;
  }

  private static AccessAnswer.Builder answerWith(String objection) {
    AccessAnswer.Builder answer = AccessAnswer.newBuilder();
    return objection.equals(NO_OBJECTION)
        ? answer
        : answer.setRefusal(refusal(objection).toAnswer());
  }

  private static FailureStatus refusal(String objection) {
    return FailureStatus.ofWrite(Failure.CHANGE_REFUSED, objection);
  }

  private String objection(ChangeRequest change) {
    ShardMetadata shard = shardOrNull(change, metadata.get());
    if (shard == null) {
      return NO_OBJECTION;
    }
    return change.hasForceLeader()
        ? objectionToLeading(shard.shard())
        : objectionToSplit(shard.shard(), change.getSplitShard().getAt().toByteArray());
  }

  private String objectionToLeading(int shard) {
    return heldOrNull(shard) != null && Files.exists(directory.store(shard).resolve("CURRENT"))
        ? NO_OBJECTION
        : "Node "
            + self()
            + " cannot lead shard "
            + shard
            + ", because it has no store of it that it can open. Start a node that has"
            + " the shard, or force another replica.";
  }

  /** The split must leave the reserve free, unless it is tiny. */
  private String objectionToSplit(int number, byte[] at) {
    Shards opened = shards.get();
    Shard shard = opened == null ? null : opened.openOrNull(number);
    KeyValueStore store = shard == null ? null : shard.storeOrNull();
    if (opened == null || store == null) {
      return NO_OBJECTION;
    }
    try {
      Placement.Disk disk = opened.engines().disk();
      long bytes = store.bytesAcross(at);
      long lackingBytes = bytes + Math.min(bytes, reserveBytes) - disk.freeBytes();
      return disk.totalBytes() == 0 || lackingBytes <= 0
          ? NO_OBJECTION
          : "Shard "
              + number
              + " cannot be split there, because the disk of node "
              + self()
              + " lacks at least "
              + ((lackingBytes >> 20) + 1)
              + " MiB for the files that both parts must rewrite. Enlarge the volume, or free"
              + " space.";
    } catch (IOException | StoreClosedException | StoreException unknown) {
      return NO_OBJECTION;
    }
  }
}
