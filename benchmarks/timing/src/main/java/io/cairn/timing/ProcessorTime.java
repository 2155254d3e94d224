package io.cairn.timing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A reading of the CPU time that some processes have used. Linux counts nanoseconds for each living
 * thread. The total of a process also contains ended threads, but is coarse. Other systems have
 * only that total.
 */
public final class ProcessorTime {
  /** User and system time of a process are each counted in steps of 10 ms. */
  private static final long TOTAL_ERROR_NANOS = 20_000_000;

  /**
   * The time between two readings.
   *
   * @param workNanos all time but that of Java's compilers, which ends with the warm-up
   */
  public record Used(long workNanos, long compilerNanos) {}

  record ThreadTime(boolean isCompiler, long nanos) {}

  /** One process, with its threads by id. */
  record Reading(long totalNanos, Map<String, ThreadTime> threads) {
    Used since(Reading before) {
      long all = 0;
      long compilers = 0;
      for (Map.Entry<String, ThreadTime> thread : threads.entrySet()) {
        ThreadTime earlier = before.threads.get(thread.getKey());
        long nanos = thread.getValue().nanos - (earlier == null ? 0 : earlier.nanos);
        all += nanos;
        compilers += thread.getValue().isCompiler ? nanos : 0;
      }
      long total = totalNanos - before.totalNanos;
      boolean lacksThreads = threads.isEmpty() || total - all > TOTAL_ERROR_NANOS;
      return new Used((lacksThreads ? total : all) - compilers, compilers);
    }
  }

  private final Map<ProcessHandle, Reading> readings = new HashMap<>();

  /** Reads the processes now. */
  public ProcessorTime(List<ProcessHandle> processes) {
    processes.forEach(process -> readings.put(process, read(process)));
  }

  /**
   * Returns the time that the processes have used since this reading.
   *
   * @throws IllegalStateException if one has ended
   */
  public Used usedSince() {
    List<Used> each = new ArrayList<>();
    readings.forEach((process, before) -> each.add(read(process).since(before)));
    return new Used(
        each.stream().mapToLong(Used::workNanos).sum(),
        each.stream().mapToLong(Used::compilerNanos).sum());
  }

  private static Reading read(ProcessHandle process) {
    Duration total =
        process
            .info()
            .totalCpuDuration()
            .orElseThrow(
                () -> new IllegalStateException("process " + process.pid() + " has ended"));
    Path tasks = Path.of("/proc", Long.toString(process.pid()), "task");
    Map<String, ThreadTime> threads = new HashMap<>();
    for (String id : Objects.requireNonNullElse(tasks.toFile().list(), new String[0])) {
      try {
        String name = Files.readString(tasks.resolve(id).resolve("comm"));
        String times = Files.readString(tasks.resolve(id).resolve("schedstat"));
        threads.put(
            id,
            new ThreadTime(name.contains(" CompilerThre"), Long.parseLong(times.split(" ", 2)[0])));
      } catch (IOException ended) {
        // the total has its time
      }
    }
    return new Reading(total.toNanos(), threads);
  }
}
