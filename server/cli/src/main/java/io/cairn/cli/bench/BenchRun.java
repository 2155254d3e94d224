package io.cairn.cli.bench;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends the operations of a workload from one thread when they are due, and counts the answers,
 * which arrive on other threads. The number of operations in flight is limited. An operation beyond
 * the limit waits, but is never left out.
 */
final class BenchRun {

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
  private final Target target;
  private final BenchClock clock;
  private final long startNanos;
  private final Recording recording;
  private final Latencies sendDelays = new Latencies();
  private final AtomicInteger underWay = new AtomicInteger();
  private final AtomicInteger scansUnderWay = new AtomicInteger();

  /** True while the sending thread waits for an answer. Otherwise answers need not wake it. */
  private final AtomicBoolean waiting = new AtomicBoolean();

  private volatile boolean stopped;

  /** Creates a run that begins now. */
  BenchRun(Plan plan, Workload workload, Target target, BenchClock clock) {
    this.plan = plan;
    this.workload = workload;
    this.target = target;
    this.clock = clock;
    this.startNanos = clock.nanoTime();
    this.recording =
        new Recording(workload.mix(), startNanos + plan.warmUpNanos(), plan.windowNanos());
  }

  /** Creates a run that begins now. The calling thread must run it. */
  static BenchRun ofThisThread(Plan plan, Workload workload, ClientTarget target) {
    return new BenchRun(plan, workload, target, BenchClock.ofThisThread());
  }

  /** Sends until the end or {@link #stop}, then waits for all answers. */
  BenchResult run() {
    long endNanos = startNanos + plan.warmUpNanos() + plan.windowNanos();
    long sent = 0;
    Request request = workload.next();
    while (awaitRoom(request, endNanos)) {
      long due = plan.schedule().dueNanos(sent, startNanos, clock.nanoTime());
      if (due - endNanos >= 0 || !awaitTime(due)) {
        break;
      }
      send(request, due);
      sent++;
      request = workload.next();
    }
    if (!awaitTime(endNanos)) {
      recording.endWindow(clock.nanoTime());
    }
    long ranNanos = Math.min(clock.nanoTime(), endNanos) - startNanos;
    long unsent = Math.max(0, plan.schedule().dueWithin(ranNanos) - sent);
    awaitAnswers();
    return new BenchResult(
        Math.max(0, ranNanos - plan.warmUpNanos()),
        recording.tallies(),
        sendDelays,
        unsent,
        stopped);
  }

  private boolean hasRoom(Request request) {
    return underWay.get() < plan.inFlight()
        && (request.share().kind() != OperationKind.SCAN
            || scansUnderWay.get() < ClientTarget.MAX_SCANS);
  }

  /** Waits until the request may be sent; false if the run ends first. */
  private boolean awaitRoom(Request request, long endNanos) {
    while (!stopped && endNanos - clock.nanoTime() > 0) {
      if (hasRoom(request)) {
        return true;
      }
      waiting.set(true);
      if (!hasRoom(request)) { // an answer may have come before the flag was set
        clock.parkUntil(endNanos);
      }
      waiting.set(false);
    }
    return false;
  }

  /** Waits until this time; false if the run is stopped first. */
  private boolean awaitTime(long nanos) {
    while (!stopped && nanos - clock.nanoTime() > 0) {
      clock.parkUntil(nanos);
    }
    return !stopped;
  }

  private void awaitAnswers() {
    while (underWay.get() > 0) {
      waiting.set(true);
      if (underWay.get() > 0) {
        clock.parkUntil(clock.nanoTime() + plan.windowNanos());
      }
      waiting.set(false);
    }
  }

  private void send(Request request, long dueNanos) {
    underWay.incrementAndGet();
    if (request.share().kind() == OperationKind.SCAN) {
      scansUnderWay.incrementAndGet();
    }
    long sentNanos = clock.nanoTime();
    if (plan.schedule() instanceof Schedule.Open && sentNanos - startNanos >= plan.warmUpNanos()) {
      sendDelays.record(sentNanos - dueNanos);
    }
    // The returned stage is not needed, because its callback does not throw.
    var unused =
        target
            .send(request)
            .whenComplete(
                (answer, failure) -> {
                  recording.onAnswer(
                      request, dueNanos, sentNanos, clock.nanoTime(), answer, failure);
                  makeRoom(request);
                });
  }

  private void makeRoom(Request request) {
    if (request.share().kind() == OperationKind.SCAN) {
      scansUnderWay.decrementAndGet();
    }
    underWay.decrementAndGet();
    if (waiting.get() && waiting.compareAndSet(true, false)) {
      clock.wake();
    }
  }

  /** Ends the run early. Any thread. */
  void stop() {
    stopped = true;
    clock.wake();
  }

  /** Returns how many operations were answered, warm-up included. Any thread. */
  long answered() {
    return recording.soFar().answered();
  }

  /** Returns how many operations failed, warm-up included. Any thread. */
  long failed() {
    return recording.soFar().failed();
  }
}
