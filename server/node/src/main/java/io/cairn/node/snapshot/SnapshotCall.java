package io.cairn.node.snapshot;

import io.cairn.node.quorum.Ping;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.SnapshotPart;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One call that fetches a copy. HTTP/2's flow control paces the source by what is read here. The
 * call never times out while bytes arrive, however long a whole part takes.
 *
 * <p>Pings tell a busy source from a silent one. They also keep the source from closing the
 * connection, as it would if its own keepalive queued behind the copy for too long.
 */
final class SnapshotCall implements AutoCloseable {
  /**
   * The number of waits without any sign of life after which the call fails. It allows for
   * handshakes and retransmissions on a long link.
   */
  private static final int SILENT_WAITS = 8;

  /**
   * The number of waits without data after which the call fails. A source sends one copy at a time,
   * so another node may answer sooner.
   */
  private static final int BUSY_WAITS = 60;

  private final Channel channel;
  private final long waitMillis;
  private final BlockingClientCall<?, SnapshotPart> call;
  private final AtomicInteger silentWaits = new AtomicInteger();
  private final AtomicInteger busyWaits = new AtomicInteger();
  private long pingedNanos = System.nanoTime();

  /**
   * @param waitMillis the length of one wait, and the time between two pings
   */
  SnapshotCall(Channel channel, FetchSnapshotRequest request, long waitMillis) {
    this.channel = channel;
    this.waitMillis = waitMillis;
    CallOptions options = CallOptions.DEFAULT.withStreamTracerFactory(new Arrivals());
    call =
        ClientCalls.blockingV2ServerStreamingCall(
            channel, PeerGrpc.getFetchSnapshotMethod(), options, request);
  }

  /** Returns the next part, or null after the last. */
  @Nullable SnapshotPart nextOrNull() throws InterruptedException, StatusException, IOException {
    onProgress();
    while (true) {
      maybePing();
      try {
        return call.read(waitMillis, TimeUnit.MILLISECONDS);
      } catch (TimeoutException late) {
        if (silentWaits.incrementAndGet() >= SILENT_WAITS) {
          throw new IOException(
              "it has not answered for " + SILENT_WAITS * waitMillis + " ms", late);
        }
        if (busyWaits.incrementAndGet() >= BUSY_WAITS) {
          throw new IOException("nothing has arrived for " + BUSY_WAITS * waitMillis + " ms", late);
        }
      }
    }
  }

  private void maybePing() {
    long now = System.nanoTime();
    if (now - pingedNanos >= TimeUnit.MILLISECONDS.toNanos(waitMillis)) {
      pingedNanos = now;
      Ping.send(channel, () -> silentWaits.set(0));
    }
  }

  private void onProgress() {
    silentWaits.set(0);
    busyWaits.set(0);
  }

  /** Notices the bytes of a part that is still incomplete. */
  private final class Arrivals extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long bytes) {
          onProgress();
        }
      };
    }
  }

  @Override
  public void close() {
    call.cancel("the copy is no longer received", null); // else the source would wait
  }
}
