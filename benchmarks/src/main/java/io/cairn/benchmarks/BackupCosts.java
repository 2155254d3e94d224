package io.cairn.benchmarks;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.client.CairnClient;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Compares backup with export and restore with import, and measures what {@code backup follow}
 * costs of the put rate. It runs the built {@code cairn} command beside three nodes. Import and
 * restore each fill a new cluster; backup and restore get a heap of {@value #HEAP}.
 */
final class BackupCosts {
  private static final Path CAIRN = Path.of("server", "cli", "target", "cairn", "bin", "cairn");
  private static final String HEAP = "96m";
  private static final int VALUE_BYTES = 1000;
  private static final int PUT_KEYS = 100_000;
  private static final int PUT_BYTES = 128;

  private final PrintStream out;

  BackupCosts(PrintStream out) {
    this.out = out;
  }

  /** Measures the four commands with so much data; export and backup in several rounds. */
  void runCommands(int megabytes, int rounds) throws IOException, InterruptedException {
    try (TemporaryDirectory files = new TemporaryDirectory()) {
      String rows = files.resolve("rows.tsv").toString();
      String backups = files.resolve("backups").toString();
      writeRows(Path.of(rows), megabytes * 1_000_000L / VALUE_BYTES);
      out.printf(Locale.ROOT, "%,d MB in values of %,d bytes%n", megabytes, VALUE_BYTES);
      try (LocalCluster cluster = LocalCluster.start(3, true)) {
        measure(cluster, files, "import", rows);
        Files.delete(Path.of(rows));
        for (int round = 0; round < rounds; round++) {
          measure(cluster, files, "export", rows);
          Files.delete(Path.of(rows));
          measure(cluster, files, "backup", "create", backups, "--keep", "1ms");
        }
      }
      try (LocalCluster cluster = LocalCluster.start(3, true)) {
        measure(cluster, files, "restore", backups, "--lower-versions");
      }
    }
  }

  /** The values are random text, which hardly shrinks and needs no escapes. */
  private static void writeRows(Path file, long rows) throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[VALUE_BYTES * 3 / 4];
    try (OutputStream text = new BufferedOutputStream(Files.newOutputStream(file), 1 << 20)) {
      for (long row = 0; row < rows; row++) {
        random.nextBytes(value);
        text.write(key(row));
        text.write('\t');
        text.write(Base64.getEncoder().encode(value));
        text.write('\n');
      }
    }
  }

  private static byte[] key(long number) {
    return Long.toString(1_000_000_000_000_000L + number).getBytes(US_ASCII);
  }

  private void measure(LocalCluster cluster, TemporaryDirectory files, String... args)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    Path log = files.resolve("command.log");
    Process process = start(cluster, log, args);
    long peakKib = 0;
    Duration own = Duration.ZERO;
    long nodesNanos = -NodeUsage.workNanos(cluster.processes());
    try {
      while (!process.waitFor(50, TimeUnit.MILLISECONDS)) {
        peakKib = Math.max(peakKib, peakKib(process));
        own = process.info().totalCpuDuration().orElse(own);
      }
    } finally {
      process.destroyForcibly();
    }
    if (process.exitValue() != 0) {
      throw new IOException("cairn " + args[0] + " has failed: " + Files.readString(log));
    }
    double seconds = (System.nanoTime() - began) / 1e9;
    nodesNanos += NodeUsage.workNanos(cluster.processes());
    out.printf(
        Locale.ROOT,
        "%-8s %7.1f s, at most %d MiB resident; processor: %.1f s its own, %.1f s of the nodes%n",
        args[0],
        seconds,
        peakKib >> 10,
        own.toMillis() / 1e3,
        nodesNanos / 1e9);
  }

  private static long peakKib(Process process) {
    try {
      return NodeUsage.status(process.toHandle(), "VmHWM");
    } catch (UncheckedIOException ended) {
      return 0;
    }
  }

  private static Process start(LocalCluster cluster, Path log, String... args) throws IOException {
    List<String> command = new ArrayList<>(List.of(CAIRN.toString()));
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("CAIRN_ENDPOINTS", cluster.endpoints());
    builder.environment().put("CAIRN_CDS", "off"); // else the first command starts a second Java
    if (args[0].equals("backup") || args[0].equals("restore")) {
      builder.environment().put("CAIRN_JAVA_OPTS", "-Xmx" + HEAP);
    }
    return builder.redirectOutput(log.toFile()).start();
  }

  /**
   * Measures puts without and with {@code follow}, in turns. Each process first runs for two turns.
   */
  void runFollow(int rounds, int turnSeconds) throws IOException, InterruptedException {
    try (TemporaryDirectory files = new TemporaryDirectory();
        LocalCluster cluster = LocalCluster.start(3, true);
        CairnClient client =
            CairnClient.builder()
                .endpoints(cluster.endpoints())
                .deadline(Duration.ofMinutes(1))
                .build()) {
      putsPerSecond(client, 4 * turnSeconds);
      long before = putsPerSecond(client, turnSeconds);
      for (int round = 0; round < rounds; round++) {
        Path log = files.resolve("follow.log");
        String backups = files.resolve("backups-" + round).toString();
        Process follow = start(cluster, log, "backup", "follow", backups, "--cut-every", "2s");
        long with;
        long cuts;
        try {
          putsPerSecond(client, 2 * turnSeconds);
          cuts = -cutsIn(log);
          with = putsPerSecond(client, turnSeconds);
          cuts += cutsIn(log);
        } finally {
          follow.destroyForcibly().waitFor();
        }
        long after = putsPerSecond(client, turnSeconds);
        out.printf(
            Locale.ROOT,
            "puts a second: %,d before, %,d with follow (%d cuts), %,d after: it costs %.0f %%%n",
            before,
            with,
            cuts,
            after,
            100 - 200.0 * with / (before + after));
        before = after;
      }
    }
  }

  /** A follower that does not keep up would cost less, but store no cuts. */
  private static long cutsIn(Path log) throws IOException {
    return Files.readAllLines(log).stream().filter(line -> line.startsWith("Cut ")).count();
  }

  private long putsPerSecond(CairnClient client, int seconds) throws InterruptedException {
    byte[][] values = new byte[4096][PUT_BYTES];
    SplittableRandom random = new SplittableRandom(1);
    for (byte[] value : values) {
      random.nextBytes(value);
    }
    SteadyPuts puts =
        new SteadyPuts(
            Long.MAX_VALUE / 2,
            put ->
                client
                    .async()
                    .put(key(put * 7919 % PUT_KEYS), values[(int) (put % values.length)]));
    List<SteadyPuts.Second> all = puts.run(seconds, second -> {});
    if (puts.firstFailureOrNull() != null) {
      long failed = all.stream().mapToLong(SteadyPuts.Second::failed).sum();
      out.println(
          failed + " puts failed and do not count; the first: " + puts.firstFailureOrNull());
    }
    long confirmed = all.stream().mapToLong(SteadyPuts.Second::confirmed).sum();
    return Math.round(confirmed * 1e9 / all.stream().mapToLong(SteadyPuts.Second::nanos).sum());
  }
}
