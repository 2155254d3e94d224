package io.cairn.reliability.ordinary;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.cairn.reliability.network.Moment;
import io.cairn.reliability.ordinary.Outcomes.Outcome;
import io.cairn.rig.Waits;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/** A trickle of small calls and bursts of larger ones, from plain stubs that never retry. */
final class Traffic {
  /** The keys have so many prefixes, at which shards may begin. */
  static final int PREFIXES = 16;

  private static final int LANES = 3;
  private static final int TRICKLE_PAUSE_MILLIS = 20;

  /** A call without a deadline is given up after this time. */
  private static final int HANG_SECONDS = 120;

  /**
   * Calls that are sent at once.
   *
   * @param prefixes the number of prefixes over which the keys are spread
   */
  record Burst(int calls, int valueBytes, int prefixes, int deadlineSeconds, Consistency level) {
    /** Stays below half of the node's limit, which leaves room for forwarding and the trickle. */
    static Burst draw(SplittableRandom random, long inFlightLimitBytes) {
      int valueBytes = Installation.pick(random, 10, 1_000, 20_000, 20_000, 200_000, 1 << 20);
      long fitting = inFlightLimitBytes / 2 / (valueBytes + 1_000);
      return new Burst(
          (int) Math.min(fitting, Installation.pick(random, 20, 100, 100, 500, 2_000)),
          valueBytes,
          Installation.pick(random, 1, 1, PREFIXES),
          Installation.pick(random, 1, 2, 5, 5, 15, 60),
          random.nextInt(4) == 0
              ? Consistency.CONSISTENCY_EVENTUAL
              : Consistency.CONSISTENCY_STRONG);
    }
  }

  private final Balancer balancer;
  private final Findings findings;

  Traffic(Balancer balancer, Findings findings) {
    this.balancer = balancer;
    this.findings = findings;
  }

  static String prefix(int number) {
    return (char) ('a' + number) + "/";
  }

  /**
   * Runs the work while a few callers send one small call after the other. None of these calls may
   * fail, so their deadline must be far longer than a burst or a change of leader takes.
   */
  void trickleDuring(int deadlineSeconds, Runnable work) {
    AtomicBoolean isOver = new AtomicBoolean();
    List<CompletableFuture<Void>> lanes = new ArrayList<>();
    for (int lane = 0; lane < LANES; lane++) {
      ByteString key = ByteString.copyFromUtf8(prefix(0) + "trickle/" + lane);
      lanes.add(
          CompletableFuture.runAsync(
              () -> trickle(key, deadlineSeconds, isOver),
              task -> new Thread(task, "trickle").start()));
      Waits.pauseMillis(TRICKLE_PAUSE_MILLIS);
    }
    try {
      work.run();
    } finally {
      isOver.set(true);
      lanes.forEach(CompletableFuture::join);
    }
  }

  private void trickle(ByteString key, int deadlineSeconds, AtomicBoolean isOver) {
    Consistency level = Consistency.CONSISTENCY_STRONG;
    for (int call = 0; !isOver.get(); call++) {
      Outcome outcome =
          (call % 4 == 3 ? get(key, level, deadlineSeconds) : put(key, key, level, deadlineSeconds))
              .join();
      if (!outcome.status().isOk()) {
        findings.add("a call of the trickle failed " + text(outcome));
      }
      Waits.pauseMillis(TRICKLE_PAUSE_MILLIS - (long) (1_000 * outcome.seconds()));
    }
  }

  /** Writes the keys of a burst, and then reads them. */
  void send(Burst burst, ByteString value) {
    StringBuilder line = new StringBuilder(burst.toString());
    for (boolean isWrite : List.of(true, false)) {
      String kind = isWrite ? "puts" : "gets";
      Outcomes outcomes = send(burst, value, isWrite, burst.deadlineSeconds());
      line.append(
          String.format(
              Locale.ROOT,
              "; %s in %.2f s, %d failed",
              kind,
              outcomes.slowestSeconds(),
              outcomes.failures()));
      outcomes
          .earlyFailure()
          .filter(early -> outcomes.isRefutedBy(send(burst, value, isWrite, 0)))
          .ifPresent(early -> findings.add(kind + " of a burst failed needlessly " + text(early)));
    }
    Findings.note(line.toString());
  }

  private Outcomes send(Burst burst, ByteString value, boolean isWrite, int deadlineSeconds) {
    List<CompletableFuture<Outcome>> calls =
        IntStream.range(0, burst.calls())
            .mapToObj(
                i ->
                    ByteString.copyFromUtf8(
                        prefix(i % burst.prefixes()) + burst.valueBytes() + "/" + i))
            .map(
                key ->
                    isWrite
                        ? put(key, value, burst.level(), deadlineSeconds)
                        : get(key, burst.level(), deadlineSeconds))
            .toList();
    return new Outcomes(deadlineSeconds, calls.stream().map(CompletableFuture::join).toList());
  }

  /** A deadline of 0 stands for none. */
  CompletableFuture<Outcome> put(
      ByteString key, ByteString value, Consistency level, int deadlineSeconds) {
    PutRequest request =
        PutRequest.newBuilder().setKey(key).setValue(value).setConsistency(level).build();
    return outcome(Moment.now(), stub(deadlineSeconds).put(request));
  }

  private CompletableFuture<Outcome> get(ByteString key, Consistency level, int deadlineSeconds) {
    GetRequest request = GetRequest.newBuilder().setKey(key).setConsistency(level).build();
    return outcome(Moment.now(), stub(deadlineSeconds).get(request));
  }

  private KvGrpc.KvFutureStub stub(int deadlineSeconds) {
    KvGrpc.KvFutureStub stub = KvGrpc.newFutureStub(balancer.next());
    return deadlineSeconds == 0 ? stub : stub.withDeadlineAfter(deadlineSeconds, TimeUnit.SECONDS);
  }

  private static CompletableFuture<Outcome> outcome(Moment sent, ListenableFuture<?> call) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    call.addListener(
        () -> outcome.complete(new Outcome(status(call), sent.ageSeconds())), Runnable::run);
    Outcome hung = new Outcome(Status.DEADLINE_EXCEEDED.withDescription("it hangs"), HANG_SECONDS);
    return outcome.completeOnTimeout(hung, HANG_SECONDS, TimeUnit.SECONDS);
  }

  private static Status status(ListenableFuture<?> ended) {
    try {
      Futures.getDone(ended);
      return Status.OK;
    } catch (ExecutionException failed) {
      return Status.fromThrowable(failed);
    }
  }

  static String text(Outcome outcome) {
    return String.format(
        Locale.ROOT,
        "after %.2f s: %s: %s",
        outcome.seconds(),
        outcome.status().getCode(),
        outcome.status().getDescription());
  }
}
