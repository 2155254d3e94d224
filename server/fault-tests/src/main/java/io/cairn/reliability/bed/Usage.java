package io.cairn.reliability.bed;

import io.cairn.reliability.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Measures the memory, files, disk space and CPU time that processes use. */
public final class Usage {
  private Usage() {}

  /** Returns the memory that the system cannot take back; 0 if the process has ended. */
  public static double memoryMib(ProcessHandle process) {
    try {
      return Files.readAllLines(Path.of("/proc/" + process.pid() + "/status")).stream()
          .filter(line -> line.startsWith("RssAnon"))
          .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024.0)
          .sum();
    } catch (IOException ended) {
      return 0;
    }
  }

  public static double openFiles(ProcessHandle process) throws IOException {
    try (Stream<Path> files = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
      return (double) files.count();
    }
  }

  /** Log segments are sparse files, so their lengths say little. Files may vanish meanwhile. */
  public static double diskMib(Path folder) throws IOException {
    return Double.parseDouble(
        Shell.run("sh", "-c", "du -sm \"$0\" 2>/dev/null | cut -f1", folder.toString()));
  }

  /** Samples all nodes and commands, from its creation until it is closed. */
  public static final class Meter implements AutoCloseable {
    private static final int SAMPLE_MILLIS = 250;

    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    private final Map<Long, Duration> used = new HashMap<>();
    private final Duration usedBefore;
    private double mostMemoryMib;

    public Meter() {
      sample();
      usedBefore = sum();
      var _ = sampler.scheduleWithFixedDelay(this::sample, 0, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized void sample() {
      for (ProcessHandle process : ProcessHandle.current().descendants().toList()) {
        process.info().totalCpuDuration().ifPresent(time -> used.put(process.pid(), time));
        mostMemoryMib = Math.max(mostMemoryMib, memoryMib(process));
      }
    }

    private synchronized Duration sum() {
      return used.values().stream().reduce(Duration.ZERO, Duration::plus);
    }

    public double processorSeconds() {
      return sum().minus(usedBefore).toMillis() / 1e3;
    }

    /** The largest memory of any one process. */
    public synchronized double mostMemoryMib() {
      return mostMemoryMib;
    }

    @Override
    public void close() {
      sampler.shutdown();
      sample();
    }
  }
}
