package io.cairn.node.kv.read;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.OpenScans;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.RequestValidator;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.HoldResponse;
import io.cairn.v1.MomentsGrpc;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.OpenMomentResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The service behind snapshot reads over several shards. No method blocks. */
public final class SnapshotReadService extends MomentsGrpc.MomentsImplBase {
  /** An open snapshot keeps overwritten values on the disks, so a forgotten one must end. */
  private static final long MAX_UNREAD_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Forwarder forwarder;
  private final OpenScans slots;
  private final HoldCall.Shared shared;
  private final SecureRandom random = new SecureRandom();

  /** Numbers the write pauses. It counts down, because those of backups count up. */
  private final AtomicLong cuts = new AtomicLong();

  public SnapshotReadService(
      Forwarder forwarder, ReadPool pool, NodeMetrics metrics, NodeConfig.Limits limits) {
    this.forwarder = forwarder;
    slots = new OpenScans(limits.maxScans(), forwarder.callContext().admission(), System::nanoTime);
    shared =
        new HoldCall.Shared(
            forwarder.callContext(),
            new RequestValidator(limits),
            new WritePauseLimiter(System::nanoTime),
            pool.heldCursors(),
            metrics.timer(
                "cairn.moment.pause", "Duration of the write pauses that snapshot reads request"));
    metrics.gauge(
        "cairn.moment.cursors",
        "",
        "Shard snapshots held for snapshot reads",
        pool.heldCursors()::count);
    forwarder.callContext().shards().onTick(shared.turns()::advance);
    forwarder.callContext().shards().onTick(() -> slots.endIdle(MAX_UNREAD_NANOS));
  }

  @Override
  public StreamObserver<OpenMomentRequest> open(StreamObserver<OpenMomentResponse> observer) {
    return new SnapshotReadCall(
        random.nextLong() | 1,
        forwarder,
        shared.checks(),
        slots,
        (ServerCallStreamObserver<OpenMomentResponse>) observer);
  }

  @Override
  public StreamObserver<HoldRequest> hold(StreamObserver<HoldResponse> observer) {
    return new HoldCall(
        shared, cuts.decrementAndGet(), (ServerCallStreamObserver<HoldResponse>) observer);
  }
}
