package io.cairn.benchmarks;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.client.CairnClient;
import io.cairn.rig.load.Operations;
import io.cairn.timing.Lanes;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Turn;
import io.cairn.timing.Turns;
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
  private static final int IN_FLIGHT = 256;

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
      try (Testbed cluster = Testbed.start(3, true)) {
        measure(cluster, files, "import", rows);
        Files.delete(Path.of(rows));
        for (int round = 0; round < rounds; round++) {
          measure(cluster, files, "export", rows);
          Files.delete(Path.of(rows));
          measure(cluster, files, "backup", "create", backups, "--keep", "1ms");
        }
      }
      try (Testbed cluster = Testbed.start(3, true)) {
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

  private void measure(Testbed cluster, TemporaryDirectory files, String... args)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    Path log = files.resolve("command.log");
    Process process = start(cluster, log, args);
    long peakKib = 0;
    Duration own = Duration.ZERO;
    ProcessorTime ofNodes = new ProcessorTime(cluster.handles());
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
    long nodesNanos = ofNodes.usedSince().workNanos();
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
      return Testbed.status(process.toHandle(), "VmHWM");
    } catch (UncheckedIOException ended) {
      return 0;
    }
  }

  private static Process start(Testbed cluster, Path log, String... args) throws IOException {
    List<String> command = new ArrayList<>(List.of(CAIRN.toString()));
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("CAIRN_ENDPOINTS", cluster.processes().endpoints());
    builder.environment().put("CAIRN_CDS", "off"); // else the first command starts a second Java
    if (args[0].equals("backup") || args[0].equals("restore")) {
      builder.environment().put("CAIRN_JAVA_OPTS", "-Xmx" + HEAP);
    }
    return builder.redirectOutput(log.toFile()).start();
  }

  /**
   * Measures puts without and with {@code follow}, in turns. Each process first runs for two turns.
   */
  void runFollow(int rounds, Duration turn) throws IOException, InterruptedException {
    try (Testbed cluster = Testbed.start(3, true);
        CairnClient client = cluster.client().deadline(Duration.ofMinutes(1)).build()) {
      Operations puts = puts(client);
      Lanes.runFor(IN_FLIGHT, turn.multipliedBy(4), puts);
      Turns turns =
          new Turns()
              .add("puts", () -> cluster.turn(IN_FLIGHT, turn, puts))
              .add("puts with follow", () -> turnWithFollow(cluster, turn, puts));
      out.print(turns.run(rounds).report());
    }
  }

  private Turn turnWithFollow(Testbed cluster, Duration turn, Operations puts)
      throws IOException, InterruptedException {
    Path files = Files.createTempDirectory(cluster.processes().folder(), "follow-");
    Path log = files.resolve("follow.log");
    String backups = files.resolve("backups").toString();
    Process follow = start(cluster, log, "backup", "follow", backups, "--cut-every", "2s");
    try {
      Lanes.runFor(IN_FLIGHT, turn.multipliedBy(2), puts);
      long cutsBefore = cutsIn(log);
      Turn measured = cluster.turn(IN_FLIGHT, turn, puts);
      out.println("  cuts in a turn with follow: " + (cutsIn(log) - cutsBefore));
      return measured;
    } finally {
      follow.destroyForcibly().waitFor();
    }
  }

  /** A follower that does not keep up would cost less, but store no cuts. */
  private static long cutsIn(Path log) throws IOException {
    return Files.readAllLines(log).stream().filter(line -> line.startsWith("Cut ")).count();
  }

  private static Operations puts(CairnClient client) {
    byte[][] values = new byte[4096][PUT_BYTES];
    SplittableRandom random = new SplittableRandom(1);
    for (byte[] value : values) {
      random.nextBytes(value);
    }
    return (put, answer) ->
        answer.from(
            client.async().put(key(put * 7919 % PUT_KEYS), values[(int) (put % values.length)]));
  }
}
