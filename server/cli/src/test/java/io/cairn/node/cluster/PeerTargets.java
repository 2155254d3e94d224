package io.cairn.node.cluster;

import com.google.protobuf.ByteString;
import io.cairn.fuzz.FuzzTarget;
import io.cairn.fuzz.Samples;
import io.cairn.node.peer.LinkCodec;
import io.cairn.node.peer.PeerCodec;
import io.cairn.peer.v1.Append;
import io.cairn.peer.v1.Heartbeat;
import io.cairn.peer.v1.Offer;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.peer.v1.Probe;
import io.cairn.peer.v1.Slice;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.transaction.RecordTargets;
import io.cairn.replication.metadata.MetadataCodec;
import io.cairn.replication.metadata.MetadataFormatException;
import io.cairn.replication.metadata.v1.ChangeResultMessage;
import io.cairn.replication.metadata.v1.ClusterMetadataMessage;
import io.cairn.replication.metadata.v1.MetadataChangeMessage;
import java.util.List;

/** Fuzz targets for the parsers of messages between nodes. */
public final class PeerTargets {
  private PeerTargets() {}

  public static List<FuzzTarget> all() {
    byte[] put = Operation.put(Key.of(new byte[1]), Key.EMPTY, 1, 1);
    Operation.markOfferable(put);
    return List.of(
        FuzzTarget.of("peer-records", PeerTargets::readRecord, RecordTargets.record(List.of(put)))
            .refusing(CorruptRecordException.class),
        Samples.target("peer-message", PeerMessage.getDefaultInstance(), PeerCodec::decode)
            .refusing(CorruptRecordException.class),
        Samples.target(
                "heartbeat", Heartbeat.getDefaultInstance(), wire -> HeartbeatMessage.of(1, wire))
            .refusing(CorruptRecordException.class),
        Samples.target("link-report", Probe.Report.getDefaultInstance(), LinkCodec::decode)
            .refusing(CorruptRecordException.class),
        metadata(
            Samples.target(
                "metadata",
                ClusterMetadataMessage.getDefaultInstance(),
                wire -> MetadataCodec.decodeMetadata(wire.toByteArray()))),
        metadata(
            Samples.target(
                "metadata-change",
                MetadataChangeMessage.getDefaultInstance(),
                wire -> MetadataCodec.decodeChange(wire.toByteArray()))),
        metadata(
            Samples.target(
                "metadata-result",
                ChangeResultMessage.getDefaultInstance(),
                wire -> MetadataCodec.decodeResult(wire.toByteArray()))));
  }

  private static FuzzTarget metadata(FuzzTarget target) {
    return target.refusing(MetadataFormatException.class);
  }

  private static void readRecord(byte[] input) {
    ByteString record = ByteString.copyFrom(RecordTargets.sealed(input));
    PeerMessage.Builder wire = PeerMessage.newBuilder().setEpoch(1);
    PeerCodec.decode(wire.setAppend(Append.newBuilder().setRecords(record)).build());
    PeerCodec.decode(wire.setSlice(Slice.newBuilder().setKeys(record)).build());
    PeerCodec.decode(wire.setOffer(Offer.newBuilder().setWrites(record)).build());
  }
}
