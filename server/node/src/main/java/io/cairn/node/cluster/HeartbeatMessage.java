package io.cairn.node.cluster;

import com.google.protobuf.ByteString;
import io.cairn.node.peer.PeerCodec;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.peer.v1.Suspect;
import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.cluster.MetadataGossip;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.Key;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Heartbeat} as it travels between nodes.
 *
 * @param metadata digest of the sender's newest metadata, if it is a member of the metadata quorum
 * @param agreed null unless the controller sends this to a node that lags or has a sick disk. It is
 *     then the encoded metadata for the receiver's {@link MetadataGossip}, or empty if the receiver
 *     already has that version.
 */
record HeartbeatMessage(
    Heartbeat heartbeat, MetadataDigests.Digest metadata, @Nullable ByteString agreed) {

  /**
   * @throws CorruptRecordException if it has a malformed store id, or names a shard twice
   */
  static HeartbeatMessage of(int fromNode, io.cairn.peer.v1.Heartbeat wire) {
    try {
      return decode(fromNode, wire);
    } catch (IllegalArgumentException | IllegalStateException malformed) {
      throw new CorruptRecordException("its heartbeat is malformed: " + malformed.getMessage());
    }
  }

  private static HeartbeatMessage decode(int fromNode, io.cairn.peer.v1.Heartbeat wire) {
    Heartbeat heartbeat =
        new Heartbeat(
            wire.getReady(),
            wire.getLeaving(),
            wire.getDiskFull(),
            wire.getLogEndsList().stream()
                .map(end ->
                    new LogEnd(
                        end.getShard(), fromNode, end.getLastEpoch(), end.getDurableEndOffset()))
                .toList(),
            wire.getKnownVersion(),
            wire.getFirstStartsList().stream().map(start -> Key.of(start.toByteArray())).toList(),
            wire.getSuspectsList().stream()
                .map(suspect ->
                    PeerCodec.process(
                        suspect.getNodeId(), suspect.getStoreId(), suspect.getIncarnation()))
                .toList(),
            new NodeUsage(
                new Placement.Disk(wire.getDiskTotalBytes(), wire.getDiskFreeBytes()),
                wire.getBusy(),
                wire.getSaturated(),
                wire.getLogEndsList().stream()
                    .filter(end -> !usage(end).equals(Placement.ShardUsage.UNKNOWN))
                    .collect(
                        Collectors.toMap(
                            io.cairn.peer.v1.LogEnd::getShard, HeartbeatMessage::usage)),
                Set.copyOf(wire.getCopiedShardsList())),
            new DiskHealth.Report(wire.getDiskSick(), wire.getDiskDelayMillis()));
    return new HeartbeatMessage(
        heartbeat,
        new MetadataDigests.Digest(wire.getMetadataVersion(), wire.getMetadataCrc()),
        wire.hasAgreedMetadata() ? wire.getAgreedMetadata() : null);
  }

  private static Placement.ShardUsage usage(io.cairn.peer.v1.LogEnd wire) {
    return new Placement.ShardUsage(
        wire.getDataBytes(),
        wire.getLoad(),
        wire.hasMiddle() ? Key.of(wire.getMiddle().toByteArray()) : null,
        wire.getCommittedEndOffset(),
        wire.getEmpty(),
        wire.getReadMillis());
  }

  PeerMessage toMessage() {
    NodeUsage usage = heartbeat.usage();
    io.cairn.peer.v1.Heartbeat.Builder wire =
        io.cairn.peer.v1.Heartbeat.newBuilder()
            .setReady(heartbeat.ready())
            .setLeaving(heartbeat.leaving())
            .setDiskFull(heartbeat.diskFull())
            .setDiskSick(heartbeat.disk().sick())
            .setDiskDelayMillis(heartbeat.disk().delayMillis())
            .setKnownVersion(heartbeat.knownVersion())
            .setBusy(usage.busy())
            .setSaturated(usage.saturated())
            .addAllCopiedShards(usage.copied())
            .setDiskTotalBytes(usage.disk().totalBytes())
            .setDiskFreeBytes(usage.disk().freeBytes())
            .setMetadataVersion(metadata.version())
            .setMetadataCrc(metadata.crc());
    for (LogEnd end : heartbeat.logEnds()) {
      Placement.ShardUsage shard = usage.shard(end.shard());
      io.cairn.peer.v1.LogEnd.Builder log =
          io.cairn.peer.v1.LogEnd.newBuilder()
              .setShard(end.shard())
              .setLastEpoch(end.lastEpoch())
              .setDurableEndOffset(end.durableEndOffset())
              .setDataBytes(shard.bytes())
              .setLoad(shard.load())
              .setCommittedEndOffset(shard.committed())
              .setEmpty(shard.isEmpty())
              .setReadMillis(shard.readMillis());
      if (shard.middle() != null) {
        log.setMiddle(ByteString.copyFrom(shard.middle().toByteArray()));
      }
      wire.addLogEnds(log);
    }
    heartbeat
        .firstStarts()
        .forEach(start -> wire.addFirstStarts(ByteString.copyFrom(start.toByteArray())));
    for (ProcessId suspect : heartbeat.suspects()) {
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
