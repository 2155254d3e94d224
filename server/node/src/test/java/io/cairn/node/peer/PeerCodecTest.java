package io.cairn.node.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.cairn.peer.v1.Offer;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.OfferedWrite;
import io.cairn.replication.core.replica.PeerMessage;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerCodecTest {
  private static final Operation.ByteSource KEY = Operation.ByteSource.of("k".getBytes(UTF_8));

  private static byte[] offerable(byte[] operation) {
    Operation.markOfferable(operation);
    return operation;
  }

  private static PeerMessage overTheWire(PeerMessage message) {
    io.cairn.peer.v1.PeerMessage wire = PeerCodec.encode(7, message);
    assertThat(wire.getShard()).isEqualTo(7);
    return PeerCodec.decode(wire);
  }

  @Test
  void eachMessageComesAsItWasSent() {
    for (PeerMessage message :
        List.of(
            new PeerMessage.Join(
                9, 4, List.of(new EpochStart(1, 0), new EpochStart(3, 17)), 20, 18, 31, 77),
            new PeerMessage.JoinAnswer(9, 4, 17, true),
            new PeerMessage.Append(9, List.of(), 16, 5, 0, 0, 100),
            new PeerMessage.Ack(9, 18, 20, 5, 0, 0),
            new PeerMessage.OfferAnswer(9, 3, true, List.of(17L, 19L)),
            new PeerMessage.StaleEpoch(9))) {
      assertThat(overTheWire(message)).isEqualTo(message);
    }
  }

  @Test
  void aMessageOfAnUnknownKindIsRefusedWithWhatToDo() throws IOException {
    byte[] ofANewerVersion =
        io.cairn.peer.v1.PeerMessage.newBuilder()
            .setShard(7)
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                    .build())
            .build()
            .toByteArray();
    io.cairn.peer.v1.PeerMessage wire = io.cairn.peer.v1.PeerMessage.parseFrom(ofANewerVersion);
    assertThatThrownBy(() -> PeerCodec.decode(wire))
        .isInstanceOf(CorruptRecordException.class)
        .hasMessageContaining("does not know: run the same version on all nodes");
  }

  @Test
  void offeredWritesComeAsTheyWereInTheLog() {
    List<OfferedWrite> writes =
        List.of(
            new OfferedWrite(3, 17, offerable(Operation.put(KEY, KEY, 5, 6))),
            new OfferedWrite(4, 19, offerable(Operation.delete(KEY, Operation.NO_CLIENT, 0))));
    PeerMessage.Offer offer =
        (PeerMessage.Offer) overTheWire(new PeerMessage.Offer(9, 2, 16, writes));
    assertThat(offer.number()).isEqualTo(2);
    assertThat(offer.cutOffset()).isEqualTo(16);
    assertThat(offer.writes()).usingRecursiveComparison().isEqualTo(writes);
  }

  @Test
  void whatMayNotBeOfferedIsRefused() {
    for (byte[] operation :
        List.of(
            Operation.systemPut(KEY, KEY, 5, 6),
            offerable(Operation.deleteRange(KEY, KEY, 5, 6)),
            Operation.noOp())) {
      LogRecord record = LogRecord.of(LogRecord.Type.DATA, 3, 17, 0, 0, List.of(operation));
      io.cairn.peer.v1.PeerMessage wire =
          io.cairn.peer.v1.PeerMessage.newBuilder()
              .setOffer(Offer.newBuilder().setWrites(ByteString.copyFrom(record.bytes())))
              .build();
      assertThatThrownBy(() -> PeerCodec.decode(wire))
          .isInstanceOf(CorruptRecordException.class)
          .hasMessageContaining("not a write that may be offered");
    }
  }
}
