package io.cairn.node.kv.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.data.NodeIdentity;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.OpenScans;
import io.cairn.node.flow.Share;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Answers;
import io.cairn.node.shard.ReplyLane;
import io.cairn.storage.ScanRange;
import io.cairn.v1.KeysResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/**
 * Tests when a scan queues a task (a turn) for the scan threads. Tests on whole nodes check the
 * results of scans.
 */
class ScanCallTest {

  /** The queue of the scan threads has space for only a few tasks of each open scan. */
  @Test
  void aScanThatHasEndedAsksForNoTurn() {
    Admission admission = new Admission(Account.fixed(1 << 20));
    assertThat(admission.enterOrRefuse(1000)).isNull();
    OpenScans scans = new OpenScans(1, new Admission(Account.fixed(1)), () -> 0L);
    OpenScans.Place place = Objects.requireNonNull(scans.takeOrNull());
    Queue<Runnable> turns = new ArrayDeque<>();
    try (NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE)) {
      Client client = new Client();
      new ScanCall(
              () -> {
                throw new AssertionError("the range is empty");
              },
              new ScanCall.Selection(
                  new ScanRange(new byte[] {1}, new byte[] {1}, false, true),
                  Long.MAX_VALUE,
                  shard -> ScanView.STORED,
                  true),
              new ReplyLane(Runnable::run),
              new ScanSink.Keys(client, metrics.call(NodeMetrics.Call.KEYS), 1024),
              new Answers(
                  new NodeIdentity("cluster", "", 1, "store", 1, ""),
                  metrics,
                  admission,
                  nodeId -> null,
                  () -> false),
              turns::add,
              Runnable::run,
              new Share(admission, 1000),
              place)
          .begin();
      assertThat(turns).hasSize(1);
      turns.remove().run();

      assertThat(client.completed).isTrue();
      assertThat(turns).isEmpty();
      client.onReady.run();
      assertThat(turns).isEmpty();
    }
    assertThat(scans.count()).isZero();
    assertThat(admission.inFlightBytes()).isZero();
  }

  /**
   * A client that is always ready for more, and reports that once more after the scan has ended.
   */
  private static final class Client extends ServerCallStreamObserver<KeysResponse> {
    private Runnable onReady = () -> {};
    private boolean completed;

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
      onReady = handler;
    }

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void onNext(KeysResponse response) {}

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {
      completed = true;
      onReady.run();
    }
  }
}
