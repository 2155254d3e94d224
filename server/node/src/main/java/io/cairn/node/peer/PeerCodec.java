package io.cairn.node.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.node.config.CairnVersion;
import io.cairn.peer.v1.Ack;
import io.cairn.peer.v1.Append;
import io.cairn.peer.v1.EpochStart;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.Join;
import io.cairn.peer.v1.JoinAnswer;
import io.cairn.peer.v1.Offer;
import io.cairn.peer.v1.OfferAnswer;
import io.cairn.peer.v1.Slice;
import io.cairn.peer.v1.SliceAck;
import io.cairn.peer.v1.StaleEpoch;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.OfferedWrite;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

/**
 * Converts the messages of the replicas to and from their wire format. Records are sent as the same
 * bytes as in the log. Their own checksums show whether they arrived intact.
 */
public final class PeerCodec {
  private PeerCodec() {}

  public static io.cairn.peer.v1.PeerMessage encode(int shard, PeerMessage message) {
    var wire = io.cairn.peer.v1.PeerMessage.newBuilder().setShard(shard).setEpoch(message.epoch());
    switch (message) {
      case PeerMessage.Append append ->
          wire.setAppend(
              Append.newBuilder()
                  .setRecords(bytes(append.records()))
                  .setHighWatermark(append.highWatermark())
                  .setRound(append.round())
                  .setClockMillis(append.clockMillis())
                  .setFreshNanos(append.freshNanos())
                  .setRestTicks(append.restTicks()));
      case PeerMessage.Ack ack ->
          wire.setAck(
              Ack.newBuilder()
                  .setDurableEndOffset(ack.durableEndOffset())
                  .setLogEndOffset(ack.logEndOffset())
                  .setRound(ack.round())
                  .setTickNanos(ack.tickNanos())
                  .setReopened(ack.reopened()));
      case PeerMessage.Join join -> {
        Join.Builder builder =
            Join.newBuilder()
                .setNumber(join.number())
                .setLogEndOffset(join.logEndOffset())
                .setHighWatermark(join.highWatermark())
                .setMetadataVersion(join.metadataVersion())
                .setClockMillis(join.clockMillis());
        for (ReplicaLog.EpochStart start : join.history()) {
          builder.addHistory(
              EpochStart.newBuilder().setEpoch(start.epoch()).setStartOffset(start.startOffset()));
        }
        wire.setJoin(builder);
      }
      case PeerMessage.JoinAnswer answer ->
          wire.setJoinAnswer(
              JoinAnswer.newBuilder()
                  .setNumber(answer.number())
                  .setCommonEndOffset(answer.commonEndOffset())
                  .setSnapshotNeeded(answer.snapshotNeeded()));
      case PeerMessage.Offer offer ->
          wire.setOffer(
              Offer.newBuilder()
                  .setNumber(offer.number())
                  .setCutOffset(offer.cutOffset())
                  .setWrites(bytes(offer.writes().stream().map(OfferedWrite::toRecord).toList())));
      case PeerMessage.OfferAnswer answer ->
          wire.setOfferAnswer(
              OfferAnswer.newBuilder()
                  .setNumber(answer.number())
                  .setOutOfReach(answer.outOfReach())
                  .addAllPlacedOffsets(answer.placedOffsets()));
      case PeerMessage.Slice slice -> {
        LogRecord keys = LogRecord.of(LogRecord.Type.DATA, 0, 0, 0, 0, slice.operations());
        wire.setSlice(
            Slice.newBuilder()
                .setShard(slice.shard())
                .setEpoch(slice.shardEpoch())
                .setNumber(slice.number())
                .setKeys(bytes(List.of(keys))));
      }
      case PeerMessage.SliceAck ack ->
          wire.setSliceAck(
              SliceAck.newBuilder()
                  .setShard(ack.shard())
                  .setEpoch(ack.shardEpoch())
                  .setNumber(ack.number()));
      case PeerMessage.StaleEpoch _ -> wire.setStaleEpoch(StaleEpoch.getDefaultInstance());
    }
    return wire.build();
  }

  private static ByteString bytes(List<LogRecord> records) {
    ByteString bytes = ByteString.EMPTY;
    for (int i = 0; i < records.size(); i++) {
      // Safe without a copy, because a record's bytes never change.
      bytes = bytes.concat(UnsafeByteOperations.unsafeWrap(records.get(i).bytes()));
    }
    return bytes;
  }

  /**
   * Reads a message that belongs to a shard.
   *
   * @throws CorruptRecordException if it is of another kind, or holds a damaged record
   */
  public static PeerMessage decode(io.cairn.peer.v1.PeerMessage wire) {
    long epoch = wire.getEpoch();
    return switch (wire.getMessageCase()) {
      case APPEND ->
          new PeerMessage.Append(
              epoch,
              records(wire.getAppend().getRecords()),
              wire.getAppend().getHighWatermark(),
              wire.getAppend().getRound(),
              wire.getAppend().getClockMillis(),
              wire.getAppend().getFreshNanos(),
              wire.getAppend().getRestTicks());
      case ACK ->
          new PeerMessage.Ack(
              epoch,
              wire.getAck().getDurableEndOffset(),
              wire.getAck().getLogEndOffset(),
              wire.getAck().getRound(),
              wire.getAck().getTickNanos(),
              wire.getAck().getReopened());
      case JOIN ->
          new PeerMessage.Join(
              epoch,
              wire.getJoin().getNumber(),
              wire.getJoin().getHistoryList().stream()
                  .map(s -> new ReplicaLog.EpochStart(s.getEpoch(), s.getStartOffset()))
                  .toList(),
              wire.getJoin().getLogEndOffset(),
              wire.getJoin().getHighWatermark(),
              wire.getJoin().getMetadataVersion(),
              wire.getJoin().getClockMillis());
      case JOIN_ANSWER ->
          new PeerMessage.JoinAnswer(
              epoch,
              wire.getJoinAnswer().getNumber(),
              wire.getJoinAnswer().getCommonEndOffset(),
              wire.getJoinAnswer().getSnapshotNeeded());
      case OFFER ->
          new PeerMessage.Offer(
              epoch,
              wire.getOffer().getNumber(),
              wire.getOffer().getCutOffset(),
              records(wire.getOffer().getWrites()).stream().map(OfferedWrite::of).toList());
      case OFFER_ANSWER ->
          new PeerMessage.OfferAnswer(
              epoch,
              wire.getOfferAnswer().getNumber(),
              wire.getOfferAnswer().getOutOfReach(),
              wire.getOfferAnswer().getPlacedOffsetsList());
      case SLICE -> slice(epoch, wire.getSlice());
      case SLICE_ACK ->
          new PeerMessage.SliceAck(
              epoch,
              wire.getSliceAck().getShard(),
              wire.getSliceAck().getEpoch(),
              wire.getSliceAck().getNumber());
      case STALE_EPOCH -> new PeerMessage.StaleEpoch(epoch);
      case HELLO, HEARTBEAT, COMMIT, BATCH, PROBE, RELAYED_METADATA ->
          throw new CorruptRecordException("a " + wire.getMessageCase() + " belongs to no shard");
      case MESSAGE_NOT_SET ->
          throw new CorruptRecordException(
              "it is of a kind that this version of Cairn does not know: run the same version on"
                  + " all nodes");
    };
  }

  private static PeerMessage slice(long epoch, Slice wire) {
    List<byte[]> operations = new ArrayList<>();
    OperationCursor cursor =
        new OperationCursor().wrap(LogRecord.parse(wire.getKeys().toByteArray()));
    while (cursor.next()) {
      operations.add(cursor.operation());
    }
    return new PeerMessage.Slice(
        epoch, wire.getShard(), wire.getEpoch(), wire.getNumber(), operations);
  }

  private static List<LogRecord> records(ByteString bytes) {
    List<LogRecord> records = new ArrayList<>();
    int position = 0;
    while (position < bytes.size()) {
      int length = LogRecord.lengthAt(bytes::byteAt, position, bytes.size());
      records.add(LogRecord.parse(bytes.substring(position, position + length).toByteArray()));
      position += length;
    }
    return records;
  }

  /** Builds the Hello message that identifies this process and its Cairn release. */
  public static Hello.Builder hello(String clusterId, ProcessId process) {
    Release release = CairnVersion.release();
    return Hello.newBuilder()
        .setRelease(
            io.cairn.peer.v1.Release.newBuilder()
                .setVersion(release.version())
                .setOldestLevel(release.oldestLevel())
                .setNewestLevel(release.newestLevel()))
        .setTakesBatches(true)
        .setTakesUnchanged(true)
        .setTakesProbes(true)
        .setClusterId(clusterId)
        .setNodeId(process.nodeId())
        .setStoreId(text(process.storeId()))
        .setIncarnation(process.incarnation());
  }

  /**
   * @throws IllegalArgumentException if the store id is not 32 hex digits
   */
  public static ProcessId process(int nodeId, String storeId, long incarnation) {
    return new ProcessId(nodeId, uuid(storeId), incarnation);
  }

  public static String text(UUID id) {
    return String.format(
        Locale.ROOT, "%016x%016x", id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /**
   * @throws IllegalArgumentException if the text is not 32 hex digits
   */
  public static UUID uuid(String text) {
    if (text.length() != 32) {
      throw new IllegalArgumentException("\"" + text + "\" is not an id of 32 hex digits");
    }
    return new UUID(
        Long.parseUnsignedLong(text.substring(0, 16), 16),
        Long.parseUnsignedLong(text.substring(16), 16));
  }
}
