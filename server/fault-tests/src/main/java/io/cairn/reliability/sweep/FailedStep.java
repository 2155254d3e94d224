package io.cairn.reliability.sweep;

import io.cairn.node.data.NodeStartException;
import io.cairn.reliability.FaultyDisk.Fault;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** One case: an operation of a step fails. Then the node tries again, and is restarted. */
final class FailedStep {
  /** A fault that lasts also meets the node's first retry, which comes after a second. */
  private static final long LASTS_NANOS = TimeUnit.MILLISECONDS.toNanos(1_300);

  private final Patient patient;
  private final Fault fault;
  private long soundAtNanos;

  FailedStep(Patient patient, Fault fault) {
    this.patient = patient;
    this.fault = fault;
  }

  /**
   * Runs the case, and leaves the patient well.
   *
   * @return the number of operations that the step has made; below {@code number} if none failed
   */
  long run(Step step, long number, Random random) throws IOException {
    if (patient.runs() && patient.isMember() && random.nextBoolean()) {
      patient.await("follows", () -> patient.isLedBy(Patient.ID + 1) && patient.isWell());
    }
    BooleanSupplier isDone = step.prepare(patient);
    patient.disk.failAt(number, fault);
    maybeStart();
    soundAtNanos = System.nanoTime();
    patient.poll(
        "finishes the step", () -> !patient.runs() || hasLasted() || isDone.getAsBoolean());
    long operations = patient.disk.operations();
    if (operations < number) {
      patient.disk.failAt(0, fault);
    }
    if (patient.runs() && fault != Fault.CRASH) {
      patient.writes.add(patient.client(), 1, 100);
      patient.writes.areServedBy(patient.client());
    }
    Finding.unless(
        !isFull() || patient.failureOrNull() == null,
        "a full disk has stopped the node: " + patient.failureOrNull());
    if (patient.runs() && fault == Fault.NO_SPACE && random.nextBoolean()) {
      patient.disk.mend();
      patient.await("finishes the step when there is space", isDone);
      patient.awaitHealed();
    }
    patient.stop();
    patient.start();
    patient.await("finishes the step after a restart", isDone);
    patient.awaitHealed();
    return operations;
  }

  private boolean isFull() {
    return fault == Fault.NO_SPACE || fault == Fault.NO_SPACE_ONCE;
  }

  private void maybeStart() {
    try {
      patient.start();
    } catch (NodeStartException refused) {
      String said = String.valueOf(refused.getMessage());
      Finding.unless(
          fault == Fault.CRASH
              || (isFull()
                  ? said.contains("space") && !said.contains("damaged")
                  : said.contains("Input/output error")),
          "a refused start names another cause: " + said);
    }
  }

  private boolean hasLasted() {
    if (patient.disk.victimOrNull() == null) {
      soundAtNanos = System.nanoTime();
      return false;
    }
    return switch (fault) {
      case NO_SPACE_ONCE, IO_ERROR_ONCE -> false;
      case NO_SPACE, IO_ERROR -> System.nanoTime() - soundAtNanos > LASTS_NANOS;
      case CRASH -> true;
    };
  }
}
