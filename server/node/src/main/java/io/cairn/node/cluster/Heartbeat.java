package io.cairn.node.cluster;

import com.google.protobuf.ByteString;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.shard.Shard;
import io.cairn.node.upkeep.Usage;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.peer.v1.Suspect;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A regular report of a process about itself and others, sent to the controller and to the nodes
 * that may replace it.
 *
 * @param ready true if the process is registered and has the cluster's shards
 * @param leaving true if it is about to stop
 * @param diskFull true if it refuses puts because its disk is full, or did so earlier and is still
 *     short of space
 * @param logEnds ends of its replicas' logs
 * @param knownVersion version of the metadata that it had before it read those ends
 * @param firstStarts start keys of the shards that this node proposes for a new cluster, by shard
 *     number; empty once the cluster has shards
 * @param suspects processes to which a connection broke or failed since its last heartbeat
 * @param usage the node's free space, and the size and load of its shards
 * @param metadata digest of its newest metadata, if it is a member of the metadata quorum
 * @param disk the health of its disk
 * @param agreed null unless the controller reports to a node that lags or has a sick disk; then the
 *     encoded metadata for its {@link Hearsay}, or empty if it has that
 */
record Heartbeat(
    boolean ready,
    boolean leaving,
    boolean diskFull,
    List<LogEnd> logEnds,
    long knownVersion,
    List<Key> firstStarts,
    List<ProcessId> suspects,
    Usage usage,
    MetadataDigests.Digest metadata,
    DiskHealth.Report disk,
    @Nullable ByteString agreed) {
  Heartbeat {
    logEnds = List.copyOf(logEnds);
    firstStarts = List.copyOf(firstStarts);
    suspects = List.copyOf(suspects);
  }

  /** Returns the report of this process. */
  static Heartbeat of(
      ProcessId self,
      List<Shard> shards,
      long knownVersion,
      List<Key> firstStarts,
      boolean ready,
      boolean leaving,
      boolean diskFull,
      Collection<ProcessId> suspects,
      Usage usage,
      MetadataDigests.Digest metadata,
      DiskHealth.Report disk) {
    List<LogEnd> logEnds =
        shards.stream()
            .map(
                shard ->
                    new LogEnd(
                        shard.number(),
                        self.nodeId(),
                        shard.log().lastEpoch(),
                        shard.status().durableEndOffset()))
            .toList();
    return new Heartbeat(
        ready,
        leaving,
        diskFull,
        logEnds,
        knownVersion,
        firstStarts,
        List.copyOf(suspects),
        usage,
        metadata,
        disk,
        null);
  }

  static Heartbeat of(int fromNode, io.cairn.peer.v1.Heartbeat wire) {
    return new Heartbeat(
        wire.getReady(),
        wire.getLeaving(),
        wire.getDiskFull(),
        wire.getLogEndsList().stream()
            .map(
                end ->
                    new LogEnd(
                        end.getShard(), fromNode, end.getLastEpoch(), end.getDurableEndOffset()))
            .toList(),
        knownVersion(wire),
        wire.getFirstStartsList().stream().map(start -> Key.of(start.toByteArray())).toList(),
        wire.getSuspectsList().stream()
            .map(
                suspect ->
                    PeerCodec.process(
                        suspect.getNodeId(), suspect.getStoreId(), suspect.getIncarnation()))
            .toList(),
        new Usage(
            new Placement.Disk(wire.getDiskTotalBytes(), wire.getDiskFreeBytes()),
            wire.getBusy(),
            wire.hasSaturated() ? wire.getSaturated() : wire.getBusy(),
            wire.getLogEndsList().stream()
                .collect(Collectors.toMap(io.cairn.peer.v1.LogEnd::getShard, Heartbeat::usage)),
            Set.copyOf(wire.getCopiedShardsList())),
        new MetadataDigests.Digest(wire.getMetadataVersion(), wire.getMetadataCrc()),
        new DiskHealth.Report(wire.getDiskSick(), wire.getDiskDelayMillis()),
        wire.hasAgreedMetadata() ? wire.getAgreedMetadata() : null);
  }

  /**
   * A node of release 01994544 does not name the version. If it is a member of the metadata quorum,
   * its digest does, because that is read before the log ends too. Any other counts as knowing
   * every version: if its ends never counted, an old copy would always beat it.
   */
  private static long knownVersion(io.cairn.peer.v1.Heartbeat wire) {
    if (wire.hasKnownVersion()) {
      return wire.getKnownVersion();
    }
    return wire.getMetadataVersion() > 0 ? wire.getMetadataVersion() : Long.MAX_VALUE;
  }

  private static Placement.ShardUsage usage(io.cairn.peer.v1.LogEnd wire) {
    return new Placement.ShardUsage(
        wire.getDataBytes(),
        wire.getLoad(),
        wire.hasMiddle() ? Key.of(wire.getMiddle().toByteArray()) : null,
        wire.getCommittedEndOffset(),
        wire.getEmpty());
  }

  /** False for the report of a process that is well, and suspects no other. */
  boolean hasNews() {
    return !ready || leaving || diskFull || disk.sick() || !suspects.isEmpty() || agreed != null;
  }

  Heartbeat withAgreed(ByteString encoded) {
    return new Heartbeat(
        ready,
        leaving,
        diskFull,
        logEnds,
        knownVersion,
        firstStarts,
        suspects,
        usage,
        metadata,
        disk,
        encoded);
  }

  PeerMessage toMessage() {
    io.cairn.peer.v1.Heartbeat.Builder wire =
        io.cairn.peer.v1.Heartbeat.newBuilder()
            .setReady(ready)
            .setLeaving(leaving)
            .setDiskFull(diskFull)
            .setDiskSick(disk.sick())
            .setDiskDelayMillis(disk.delayMillis())
            .setKnownVersion(knownVersion)
            .setBusy(usage.busy())
            .setSaturated(usage.saturated())
            .addAllCopiedShards(usage.copied())
            .setDiskTotalBytes(usage.disk().totalBytes())
            .setDiskFreeBytes(usage.disk().freeBytes())
            .setMetadataVersion(metadata.version())
            .setMetadataCrc(metadata.crc());
    for (LogEnd end : logEnds) {
      Placement.ShardUsage shard = usage.shard(end.shard());
      io.cairn.peer.v1.LogEnd.Builder log =
          io.cairn.peer.v1.LogEnd.newBuilder()
              .setShard(end.shard())
              .setLastEpoch(end.lastEpoch())
              .setDurableEndOffset(end.durableEndOffset())
              .setDataBytes(shard.bytes())
              .setLoad(shard.load())
              .setCommittedEndOffset(shard.committed())
              .setEmpty(shard.isEmpty());
      if (shard.middle() != null) {
        log.setMiddle(ByteString.copyFrom(shard.middle().toByteArray()));
      }
      wire.addLogEnds(log);
    }
    firstStarts.forEach(start -> wire.addFirstStarts(ByteString.copyFrom(start.toByteArray())));
    for (ProcessId suspect : suspects) {
      wire.addSuspects(
          Suspect.newBuilder()
              .setNodeId(suspect.nodeId())
              .setStoreId(PeerCodec.text(suspect.storeId()))
              .setIncarnation(suspect.incarnation()));
    }
    if (agreed != null) {
      wire.setAgreedMetadata(agreed);
    }
    return PeerMessage.newBuilder().setHeartbeat(wire).build();
  }
}
