package io.cairn.cli.bench;

import io.cairn.rig.load.Latencies;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import java.util.concurrent.atomic.AtomicInteger;

/** Sends the operations of a workload through a {@link PacedLoop}, and counts the answers. */
final class BenchRun implements PacedLoop.Sender {

  /**
   * The pace and the duration of a run.
   *
   * @param inFlight the most operations in flight
   * @param warmUpNanos the time before the measurement; may be 0
   * @param windowNanos the time of the measurement
   */
  record Plan(Schedule schedule, int inFlight, long warmUpNanos, long windowNanos) {}

  private final Plan plan;
  private final Workload workload;
  private final BenchTarget target;
  private final LoopClock clock;
  private final long startNanos;
  private final Recording recording;
  private final Latencies sendDelays = new Latencies();
  private final AtomicInteger scansUnderWay = new AtomicInteger();
  private final PacedLoop loop;
  private Request next;

  /** Creates a run that begins now. */
  BenchRun(Plan plan, Workload workload, BenchTarget target, LoopClock clock) {
    this.plan = plan;
    this.workload = workload;
    this.target = target;
    this.clock = clock;
    this.loop = new PacedLoop(plan.schedule(), plan.inFlight(), clock);
    this.next = workload.next();
    this.startNanos = clock.nanoTime();
    this.recording =
        new Recording(workload.mix(), startNanos + plan.warmUpNanos(), plan.windowNanos());
  }

  /** Sends until the end or {@link #stop}, then waits for all answers. */
  BenchResult run() {
    long endNanos = startNanos + plan.warmUpNanos() + plan.windowNanos();
    long sent = loop.send(startNanos, endNanos, this);
    if (loop.isStopped()) {
      recording.endWindow(clock.nanoTime());
    }
    long ranNanos = Math.min(clock.nanoTime(), endNanos) - startNanos;
    long unsent = Math.max(0, plan.schedule().dueWithin(ranNanos) - sent);
    loop.awaitAnswers();
    return new BenchResult(
        Math.max(0, ranNanos - plan.warmUpNanos()),
        recording.tallies(),
        sendDelays,
        unsent,
        loop.isStopped());
  }

  @Override
  public boolean isReady() {
    return next.share().kind() != OperationKind.SCAN
        || scansUnderWay.get() < ClientTarget.MAX_SCANS;
  }

  @Override
  public void send(long number, long dueNanos, Runnable onEnd) {
    Request request = next;
    boolean isScan = request.share().kind() == OperationKind.SCAN;
    if (isScan) {
      scansUnderWay.incrementAndGet();
    }
    long sentNanos = clock.nanoTime();
    if (plan.schedule() instanceof Schedule.Open && sentNanos - startNanos >= plan.warmUpNanos()) {
      sendDelays.record(sentNanos - dueNanos);
    }
    // The returned stage is not needed, because its callback does not throw.
    var _ =
        target
            .send(request)
            .whenComplete((answer, failure) -> {
              recording.onAnswer(request, dueNanos, sentNanos, clock.nanoTime(), answer, failure);
              if (isScan) {
                scansUnderWay.decrementAndGet();
              }
              onEnd.run();
            });
    next = workload.next();
  }

  /** Ends the run early. May be called from any thread. */
  void stop() {
    loop.stop();
  }

  /** Returns the numbers of operations so far. May be called from any thread. */
  Recording.SoFar soFar() {
    return recording.soFar();
  }
}
