package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.flow.Account;
import io.cairn.peer.v1.Ack;
import io.cairn.peer.v1.Append;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.Join;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.stub.ClientCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

@SuppressWarnings("NullAway") // the control stream is never opened
class PeerSessionTest {

  private static final PeerMessage ACK =
      PeerMessage.newBuilder().setAck(Ack.getDefaultInstance()).build();
  private static final PeerMessage JOIN =
      PeerMessage.newBuilder().setJoin(Join.getDefaultInstance()).build();
  private static final PeerMessage APPEND =
      PeerMessage.newBuilder().setAppend(Append.getDefaultInstance()).build();

  private final LinkMeter meter = new LinkMeter(2);
  private final Recorder urgent = new Recorder();
  private final PeerSession session;

  PeerSessionTest() {
    ControlStream control = new ControlStream(null, Hello.getDefaultInstance(), null);
    control.beforeStart(urgent);
    meter.onConnected(1);
    session =
        new PeerSession(
            new ProcessId(2, new UUID(1, 2), 3),
            new Recorder(),
            control,
            meter,
            Account.fixed(128 << 20));
  }

  @Test
  void acknowledgementsOvertakeRecordsOnlyWhileThoseQueue() {
    session.send(ACK);
    assertThat(urgent.sent).isEmpty();

    letAMarkerWait();
    List.of(APPEND, JOIN, ACK).forEach(session::send);
    session.onMarkerEcho();
    session.send(ACK);

    assertThat(urgent.sent).containsExactly(JOIN, ACK);
  }

  @Test
  void noAcknowledgementOvertakesAJoin() {
    session.send(JOIN);
    letAMarkerWait();
    session.send(ACK);
    assertThat(urgent.sent).isEmpty();

    session.onMarkerEcho();
    letAMarkerWait();
    session.send(ACK);
    assertThat(urgent.sent).containsExactly(ACK);
  }

  private void letAMarkerWait() {
    assertThat(session.maybeMark()).isTrue();
    meter.tick(4);
  }

  private static final class Recorder extends ClientCallStreamObserver<PeerMessage> {
    final List<PeerMessage> sent = new ArrayList<>();

    @Override
    public void onNext(PeerMessage message) {
      sent.add(message);
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void cancel(String message, Throwable cause) {}

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void onError(Throwable failed) {}

    @Override
    public void onCompleted() {}
  }
}
