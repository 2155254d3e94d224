package io.cairn.node.kv.read;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.client.Relay;
import io.cairn.client.RelayedHold;
import io.cairn.node.access.Principals;
import io.cairn.node.flow.OpenScans;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.storage.ScanRange;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.HoldResponse;
import io.cairn.v1.MomentPart;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.OpenMomentResponse;
import io.cairn.v1.Seen;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates a snapshot read: one call of {@code Moments/Open}. It makes one attempt to take a
 * consistent snapshot of the range's shards, with a {@link HoldCall} at each leader, and keeps
 * those calls open while its client reads. It has its own thread, so the length of the write pause
 * never depends on the client.
 */
final class SnapshotReadCall implements StreamObserver<OpenMomentRequest> {
  private static final long HEARTBEAT_MILLIS = 200;
  private static final long MAX_ANSWER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private record Answer(int nodeId, HoldResponse message) {}

  private final long snapshotId;
  private final String principal = Principals.current();
  private final Forwarder forwarder;
  private final CallContext callContext;
  private final RequestValidator checks;
  private final OpenScans slots;
  private final ServerCallStreamObserver<OpenMomentResponse> client;

  /** Each gives the answer of a leader, or throws its failure. */
  private final BlockingQueue<Supplier<Answer>> arrivals = new LinkedBlockingQueue<>();

  /** Opens when the client ends the call, or another scan takes over its slot. */
  private final CountDownLatch ended = new CountDownLatch(1);

  private boolean hasBegun; // used by gRPC's callbacks

  /**
   * The scan's slot, which is set once the snapshot is taken. Until then no other scan can take the
   * slot over.
   */
  private volatile OpenScans.@Nullable Place reading;

  // Used by the call's thread
  private final List<RelayedHold> holds = new ArrayList<>();
  private long heartbeatNanos = System.nanoTime();

  SnapshotReadCall(
      long snapshotId,
      Forwarder forwarder,
      RequestValidator checks,
      OpenScans slots,
      ServerCallStreamObserver<OpenMomentResponse> client) {
    this.snapshotId = snapshotId;
    this.forwarder = forwarder;
    this.checks = checks;
    this.slots = slots;
    this.client = client;
    callContext = forwarder.callContext();
    client.setOnCancelHandler(ended::countDown);
  }

  /** Returns the failure of an attempt that may succeed soon. */
  static FailureStatus obstacle(String what) {
    return FailureStatus.ofRead(
        Failure.NOT_SERVING, what + ", so the scan got no moment: try again.");
  }

  @Override
  public void onNext(OpenMomentRequest request) {
    OpenScans.Place place = reading;
    if (place != null) {
      // Each further request is a keep-alive, which restarts the slot's idle time.
      place.onRead();
      place.onIdle();
    } else if (!hasBegun) {
      hasBegun = true;
      FailureStatus problem = checks.snapshotRead(request);
      if (problem == null) {
        begin(request);
      } else {
        refuse(problem);
      }
    }
  }

  private void begin(OpenMomentRequest request) {
    OpenScans.Place place = slots.takeOrNull();
    if (place == null) {
      refuse(slots.tooMany());
      return;
    }
    place.onLost(ended::countDown);
    try {
      forwarder.threads().execute(() -> run(request, place));
    } catch (RejectedExecutionException stopped) {
      place.giveBack();
      refuse(shuttingDown());
    }
  }

  private void run(OpenMomentRequest request, OpenScans.Place place) {
    try {
      OpenMomentResponse taken = takeSnapshot(request);
      place.onIdle();
      reading = place;
      client.onNext(taken);
      ended.await();
      if (place.isLost()) {
        refuse(FailureStatus.snapshotLost("It went unread for too long."));
      } else {
        client.onCompleted();
      }
    } catch (InterruptedException stopped) {
      refuse(shuttingDown());
    } catch (RuntimeException failed) {
      refuse(Forwarder.statusOf(failed));
    } finally {
      holds.forEach(RelayedHold::close);
      place.giveBack();
    }
  }

  private OpenMomentResponse takeSnapshot(OpenMomentRequest request) throws InterruptedException {
    Relay relay = forwarder.relayOrNull(principal);
    if (relay == null) {
      throw shuttingDown().toException();
    }
    ScanRange range = Ranges.of(request);
    HoldRequest hold = HoldRequest.newBuilder().setMoment(snapshotId).setScan(request).build();
    SortedSet<Integer> leaders = leadersOf(range);
    long version = callContext.shards().table().metadata().version();
    // Step 1: get each leader's turn to pause writes. All scans ask in the same order, so they
    // cannot deadlock.
    for (int id : leaders) {
      RelayedHold call =
          relay.hold(
              id,
              version,
              hold,
              answer -> arrivals.add(() -> new Answer(id, answer)),
              failure ->
                  arrivals.add(() -> {
                    throw failure;
                  }));
      holds.add(call);
      awaitTurn(call, range, leaders);
    }
    List<Answer> paused = pauseWrites(range, leaders);
    resumeWrites(range, leaders);
    return OpenMomentResponse.newBuilder()
        .setMoment(snapshotId)
        .addAllParts(parts(range, paused))
        .build();
  }

  /** Step 1: waits until this leader lets the scan pause its shards. */
  private void awaitTurn(RelayedHold hold, ScanRange range, Set<Integer> leaders)
      throws InterruptedException {
    hold.nextStep();
    await(1, range, leaders);
  }

  /** Step 2: all leaders pause their writes, and answer with the ends of their logs. */
  private List<Answer> pauseWrites(ScanRange range, Set<Integer> leaders)
      throws InterruptedException {
    holds.forEach(RelayedHold::nextStep);
    return await(holds.size(), range, leaders);
  }

  /**
   * Step 3: all leaders resume their writes, and confirm that no log has grown meanwhile. They
   * answer once their cursors are open.
   */
  private void resumeWrites(ScanRange range, Set<Integer> leaders) throws InterruptedException {
    holds.forEach(RelayedHold::nextStep);
    await(holds.size(), range, leaders);
  }

  private SortedSet<Integer> leadersOf(ScanRange range) {
    ShardTable table = callContext.shards().table();
    SortedSet<Integer> leaders = new TreeSet<>();
    for (ShardTable.Part part : table.parts(range)) {
      ShardMetadata shard = table.metadata().shards().get(part.shard().number());
      if (shard == null || shard.leader() == NodeMetadata.NONE) {
        throw obstacle("Shard " + part.shard().number() + " has no leader").toException();
      }
      leaders.add(shard.leader());
    }
    return leaders;
  }

  /** Waits for answers. It gives up early if a leader is replaced, because that one may hang. */
  private List<Answer> await(int count, ScanRange range, Set<Integer> leaders)
      throws InterruptedException {
    List<Answer> answers = new ArrayList<>();
    long beganNanos = System.nanoTime();
    while (answers.size() < count) {
      Supplier<Answer> next = arrivals.poll(HEARTBEAT_MILLIS, TimeUnit.MILLISECONDS);
      long nowNanos = System.nanoTime();
      if (ended.getCount() == 0) {
        throw FailureStatus.snapshotLost("Its client has ended the call.").toException();
      } else if (next != null) {
        answers.add(next.get());
      } else if (nowNanos - beganNanos > MAX_ANSWER_NANOS || !leaders.equals(leadersOf(range))) {
        throw obstacle("A leader does not answer, or has too many such scans").toException();
      }
      if (nowNanos - heartbeatNanos >= TimeUnit.MILLISECONDS.toNanos(HEARTBEAT_MILLIS)) {
        heartbeatNanos = nowNanos;
        client.onNext(OpenMomentResponse.getDefaultInstance());
      }
    }
    return answers;
  }

  /** Returns the parts in the order of the scan, if they have each of its keys exactly once. */
  private static List<MomentPart> parts(ScanRange range, List<Answer> paused) {
    List<Span> spans = new ArrayList<>();
    NavigableMap<Key, MomentPart> parts = new TreeMap<>();
    for (Answer leader : paused) {
      for (Seen bound : leader.message.getBoundsList()) {
        Span span = Positions.span(bound);
        spans.add(span);
        MomentPart.Builder part = MomentPart.newBuilder().setNodeId(leader.nodeId);
        part.getRangeBuilder().setStart(bound.getStart()).setEnd(bound.getEnd());
        parts.put(span.keys().start(), part.build());
      }
    }
    if (!range.isEmpty() && !Cut.covers(spans, Ranges.selection(range))) {
      throw obstacle("The shards or their leaders have changed").toException();
    }
    return List.copyOf((range.reverse() ? parts.descendingMap() : parts).values());
  }

  private FailureStatus shuttingDown() {
    return callContext.answers().notAdmitted(Failure.SHUTTING_DOWN);
  }

  private void refuse(FailureStatus failure) {
    if (!client.isCancelled()) {
      callContext.answers().refuseRead(status -> client.onError(status.toException()), failure);
    }
  }

  @Override
  public void onError(Throwable cancelled) {
    ended.countDown();
  }

  @Override
  public void onCompleted() {
    ended.countDown();
    if (!hasBegun) {
      client.onCompleted();
    }
  }
}
