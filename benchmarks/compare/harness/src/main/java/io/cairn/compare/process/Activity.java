package io.cairn.compare.process;

import io.cairn.timing.ProcessorTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A reading of the CPU time and the disk traffic of some processes. */
public final class Activity {
  private static final long STEP_MILLIS = 250;

  /** A store is at rest after this long below both of the following rates. */
  private static final long QUIET_MILLIS = 2_000;

  private static final double QUIET_PROCESSORS = 0.5;
  private static final double QUIET_WRITTEN_BYTES_A_SECOND = 2 << 20;
  private static final int MAX_STEPS = 2_400;

  private static final long SMALLEST_COMPACTION_BYTES = 16 << 20;
  private static final double LOGGED_BYTES_A_SECOND = 256 << 10;

  /** CPU time and disk I/O between two readings. Reads from the page cache do not count. */
  public record Used(long nanos, ProcessorTime.Used processor, long writtenBytes, long readBytes) {
    /** True if more was written than logs and heartbeats explain. */
    public boolean hasCompacted() {
      return writtenBytes > SMALLEST_COMPACTION_BYTES + LOGGED_BYTES_A_SECOND * nanos / 1e9;
    }

    boolean isBusy() {
      return processor.workNanos() > QUIET_PROCESSORS * nanos
          || writtenBytes > QUIET_WRITTEN_BYTES_A_SECOND * nanos / 1e9;
    }
  }

  /** Waits for one step, and returns what was used in it. */
  interface Steps {
    Used next() throws IOException, InterruptedException;
  }

  private final List<ProcessHandle> processes;
  private final long nanos = System.nanoTime();
  private final ProcessorTime processor;
  private final long writtenBytes;
  private final long readBytes;

  /** Reads the processes now. */
  public Activity(List<ProcessHandle> processes) throws IOException {
    this.processes = processes;
    this.processor = new ProcessorTime(processes);
    this.writtenBytes = sum("write_bytes: ");
    this.readBytes = sum("read_bytes: ");
  }

  public Used usedSince() throws IOException {
    return new Used(
        System.nanoTime() - nanos,
        processor.usedSince(),
        sum("write_bytes: ") - writtenBytes,
        sum("read_bytes: ") - readBytes);
  }

  private long sum(String name) throws IOException {
    long sum = 0;
    for (ProcessHandle process : processes) {
      for (String line : Files.readAllLines(Path.of("/proc/" + process.pid() + "/io"))) {
        sum += line.startsWith(name) ? Long.parseLong(line.substring(name.length())) : 0;
      }
    }
    return sum;
  }

  /**
   * Waits until the processes have finished their flushes and compactions.
   *
   * @return the nanoseconds for which they were still busy
   */
  public static long awaitRest(List<ProcessHandle> processes)
      throws IOException, InterruptedException {
    return awaitRest(() -> {
      Activity before = new Activity(processes);
      Thread.sleep(STEP_MILLIS);
      return before.usedSince();
    });
  }

  static long awaitRest(Steps steps) throws IOException, InterruptedException {
    long busyNanos = 0;
    for (int step = 0, quiet = 0; quiet * STEP_MILLIS < QUIET_MILLIS; step++) {
      if (step == MAX_STEPS) {
        throw new IOException("the nodes are still busy ten minutes after their load");
      }
      Used used = steps.next();
      quiet = used.isBusy() ? 0 : quiet + 1;
      busyNanos += used.isBusy() ? used.nanos : 0;
    }
    return busyNanos;
  }
}
