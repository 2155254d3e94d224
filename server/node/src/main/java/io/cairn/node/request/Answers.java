package io.cairn.node.request;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.Limit;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.DamagedShards;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.Seen;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the headers of responses, and converts the failures of replicas, logs and stores into
 * statuses for clients. Calls also send their refusals through this class, which counts them in the
 * metrics. Thread-safe.
 */
public final class Answers {
  private static final Logger LOG = LoggerFactory.getLogger(Answers.class);
  private static final int HEADER_CACHE_SLOTS = 256;

  private final ByteString clusterId;
  private final ByteString nodeId;

  /** The header without a shard and offset, for an answer that is not from exactly one shard. */
  private final ResponseHeader ofSeveral;

  /**
   * A cache of the latest header of each shard. A shard's header stays the same between two groups
   * of writes. Several shards may share a slot.
   */
  private final AtomicReferenceArray<@Nullable ResponseHeader> latest =
      new AtomicReferenceArray<>(HEADER_CACHE_SLOTS);

  private final NodeMetrics metrics;
  private final Admission admission;
  private final BooleanSupplier othersServe;
  private final IntFunction<@Nullable String> clientAddresses;

  /**
   * @param clientAddresses returns the address at which clients call a node, or null
   * @param othersServe see {@link DamagedShards#othersServe}
   */
  public Answers(
      NodeIdentity identity,
      NodeMetrics metrics,
      Admission admission,
      IntFunction<@Nullable String> clientAddresses,
      BooleanSupplier othersServe) {
    this.othersServe = othersServe;
    this.metrics = metrics;
    this.clientAddresses = clientAddresses;
    this.admission = admission;
    clusterId = ByteString.copyFromUtf8(identity.clusterId());
    nodeId = ByteString.copyFromUtf8(Integer.toString(identity.nodeId()));
    ofSeveral = newHeader().build();
  }

  /** Returns the header of an answer from one shard. */
  public ResponseHeader header(Shard shard) {
    ReplicaStatus status = shard.status();
    // The offset is read first, so the epoch is never older than the one that committed it.
    long offset = status.highWatermark();
    long epoch = status.epoch();
    int place = shard.number() % HEADER_CACHE_SLOTS;
    ResponseHeader header = latest.get(place);
    if (header == null
        || header.getOffset() != offset
        || header.getEpoch() != epoch
        || header.getShard() != shard.number()) {
      header = newHeader().setShard(shard.number()).setEpoch(epoch).setOffset(offset).build();
      latest.set(place, header);
    }
    return header;
  }

  /**
   * Returns the header of an answer from these shards. It contains an offset only if there is
   * exactly one shard.
   */
  public ResponseHeader header(List<Shard> shards) {
    return shards.size() == 1 ? header(shards.getFirst()) : ofSeveral;
  }

  /** Returns how far an answer has seen these keys of a shard. Call it after reading them. */
  public static Seen seen(Shard shard, Range keys) {
    long offset = shard.status().highWatermark(); // before the epoch, as for a header
    return Positions.toWire(
        new Span(keys, new Bound(shard.number(), shard.status().epoch(), offset)));
  }

  /**
   * Sets the ids as bytes, because text would be encoded again for each answer. Copying another
   * header would turn them into text.
   */
  private ResponseHeader.Builder newHeader() {
    return ResponseHeader.newBuilder().setClusterIdBytes(clusterId).setNodeIdBytes(nodeId);
  }

  void refuse(CallDefinition.Access access, Refusable caller, FailureStatus status) {
    switch (access) {
      case READ -> refuseRead(caller, status);
      case WRITE -> refuseWrite(caller, status);
    }
  }

  /** Counts a refusal, and sends it with the write outcome that the status already has, if any. */
  public void refuseRead(Refusable caller, FailureStatus status) {
    metrics.refused(status.failure());
    Limit limit = Limit.causeOrNull(status);
    if (limit == null) {
      caller.fail(status);
    } else {
      metrics.limits().onRefusal(limit);
      caller.fail(status.withMetadata(Map.of())); // or a node that forwards it would count it too
    }
  }

  /**
   * Refuses a write, and tells the client whether it may have been applied, as {@link
   * Failure#writeOutcome} defines.
   */
  public void refuseWrite(Refusable caller, FailureStatus status) {
    refuseRead(caller, status.withWriteOutcome(status.failure().writeOutcome()));
  }

  /** Returns the refusal of a call that was shed on its way to the disk. */
  public static FailureStatus shedRead(Limit limit) {
    return limit.refusal("Too many reads wait for this node's disk: try again later.");
  }

  /** Returns the refusal of a call that {@link Admission} has turned away. */
  public FailureStatus notAdmitted(Failure failure) {
    return failure == Failure.SHUTTING_DOWN
        ? FailureStatus.ofRead(failure, "The node is shutting down.")
        : Limit.MAX_IN_FLIGHT.refusal(
            "The node has "
                + admission.inFlightBytes()
                + " bytes of requests in flight; limits.max-in-flight is "
                + admission.limitBytes()
                + ": try again later.");
  }

  public FailureStatus of(WriteResult.Refusal refusal, Shard shard) {
    String which = "Shard " + shard.number();
    return switch (refusal) {
      case NOT_SERVING ->
          FailureStatus.ofRead(
              Failure.NOT_SERVING, which + " is " + shard.status().role() + " and does not serve.");
      case NOT_LEADER -> notLeader(shard);
      case NOT_ENOUGH_REPLICAS ->
          FailureStatus.ofRead(
              Failure.NOT_ENOUGH_REPLICAS,
              which
                  + " has "
                  + shard.status().isr().size()
                  + " in-sync replicas (nodes "
                  + shard.status().isr()
                  + "), fewer than a STRONG write needs: start the other nodes, or write"
                  + " EVENTUAL.");
      case OVERLOADED ->
          FailureStatus.ofRead(Failure.OVERLOADED, which + " is overloaded: try again later.");
      case DISK_FULL -> diskFull(shard);
      case LOCKED ->
          FailureStatus.ofRead(
              Failure.TRANSACTION_PENDING,
              which + " has a key locked by a pending cross-shard transaction: try again.");
      case PAUSED ->
          FailureStatus.ofRead(
              Failure.NOT_SERVING,
              which
                  + " has paused its writes for a split, a merge, a backup or a scan: try again soon.");
      case MOVED ->
          FailureStatus.ofRead(
              Failure.NOT_LEADER,
              which
                  + " was split, and the key belongs to another shard now: ask for the shards again.");
      case SEEN_OFFSET_TOO_OLD ->
          FailureStatus.ofRead(
              Failure.SEEN_OFFSET_TOO_OLD,
              which
                  + " does not remember writes back to the seen_offset given: take a newer one from"
                  + " any answer and send the write as new.");
    };
  }

  private static FailureStatus diskFull(Shard shard) {
    String why =
        "Shard " + shard.number() + " has less than log.disk-reserve free on this node's disk";
    boolean takesDeletes = shard.log().space() != LogSpace.EXHAUSTED;
    return shard.mayHandOver(System.nanoTime())
        ? FailureStatus.ofRead(
            Failure.NOT_SERVING, why + " and is about to be led by another node: try again soon.")
        : FailureStatus.ofRead(
            Failure.DISK_FULL,
            why + ": free space there" + (takesDeletes ? ", or delete keys." : "."));
  }

  /**
   * Returns the failure for a shard that this node does not lead. It names the leader, if known.
   */
  private FailureStatus notLeader(Shard shard) {
    int leader = shard.status().leader();
    String address = leader == NodeMetadata.NONE ? null : clientAddresses.apply(leader);
    Map<String, String> metadata = new HashMap<>();
    metadata.put("shard", Integer.toString(shard.number()));
    metadata.put("epoch", Long.toString(shard.status().epoch()));
    if (address != null) {
      metadata.put("leader", address);
      metadata.put("leader-node", Integer.toString(leader));
    }
    return FailureStatus.ofRead(
            Failure.NOT_LEADER,
            "Shard "
                + shard.number()
                + (address == null
                    ? " has no leader that this node knows of: try again soon."
                    : " is led by node " + leader + " at " + address + "."))
        .withMetadata(metadata);
  }

  /**
   * Returns the answer within the limit, if need be with less exact positions; null if it is too
   * large.
   */
  public static @Nullable MultiGetResponse fittedOrNull(MultiGetResponse answer, int maxBytes) {
    if (answer.getSerializedSize() <= maxBytes) {
      return answer;
    }
    // The keys in the positions must not make a response too large. Positions by shard are less
    // exact, but safe.
    MultiGetResponse.Builder smaller = answer.toBuilder();
    smaller.getSeenBuilderList().forEach(seen -> seen.clearStart().clearEnd());
    MultiGetResponse built = smaller.build();
    return built.getSerializedSize() <= maxBytes ? built : null;
  }

  public static FailureStatus tooLarge(int maxAnswerBytes) {
    return FailureStatus.ofRead(
        Failure.ANSWER_TOO_LARGE,
        "The values have more than "
            + maxAnswerBytes
            + " bytes together, which is limits.max-message of this node: ask for fewer keys,"
            + " or scan.");
  }

  public static FailureStatus belowLevel(Shard shard, long offset) {
    return FailureStatus.ofRead(
            Failure.BELOW_LEVEL,
            "The write is applied at offset "
                + offset
                + " of shard "
                + shard.number()
                + ", but by then fewer replicas were in sync than a STRONG write needs: nodes "
                + shard.status().isr()
                + ".")
        .withMetadata(Map.of("offset", Long.toString(offset)));
  }

  public static FailureStatus of(WriteResult.UnknownReason reason) {
    return switch (reason) {
      case OUTSIDE_RETRY_WINDOW ->
          FailureStatus.ofRead(
              Failure.OUTSIDE_RETRY_WINDOW,
              "The retry arrived too late to tell whether an earlier attempt was applied: read the key.");
      case STOPPED ->
          FailureStatus.ofRead(
              Failure.STOPPED, "The node stopped before it could acknowledge the write.");
      case LEADERSHIP_LOST ->
          FailureStatus.ofRead(
              Failure.LEADERSHIP_LOST,
              "Another node leads the shard now; this node had not acknowledged the write yet.");
    };
  }

  /**
   * Like {@link #of(Throwable)}, for a read of a log or a store. The client may repeat it unless it
   * has met damage in the last copy: another node may answer, or this one after its restart.
   */
  public FailureStatus ofUnread(Throwable failed) {
    if (DamagedShards.isCauseOf(failed)) {
      return othersServe.getAsBoolean()
          ? FailureStatus.ofRead(
              Failure.NOT_SERVING,
              "This node's replica is damaged, and another takes over: try again.")
          : of(failed);
    }
    if (failed instanceof ReplicaLog.LogFailedException
        || (failed instanceof StoreException store
            && store.category() == StoreException.Category.FAILED)) {
      LOG.warn("A request could not read this node's files: {}", failed.getMessage());
      return FailureStatus.ofRead(
          Failure.NOT_SERVING, "This node cannot read its files now: " + failed.getMessage());
    }
    return of(failed);
  }

  public static FailureStatus of(Throwable failed) {
    if (failed instanceof StoreClosedException || failed instanceof ReplicaLog.LogClosedException) {
      return FailureStatus.ofRead(
          Failure.NOT_SERVING, "The shard is being closed or replaced on this node: try again.");
    }
    if (DamagedShards.isCauseOf(failed)) {
      return FailureStatus.ofRead(
          Failure.DATA_CORRUPT, "This node cannot read its data: " + failed.getMessage());
    }
    if (failed instanceof StoreException store
        && store.category() != StoreException.Category.FAILED) {
      return FailureStatus.ofRead(
          Failure.STORE_BUSY, "The store cannot answer now: " + store.getMessage());
    }
    LOG.error("A request failed unexpectedly", failed);
    return FailureStatus.ofRead(
        Failure.INTERNAL, "The node failed to answer; its log has the details: " + failed);
  }

  /** True if the call has waited for a lock, so that its time says nothing about the node. */
  static boolean hasQueued(Object response) {
    return response instanceof PutResponse put && put.getTicket() != 0;
  }
}
