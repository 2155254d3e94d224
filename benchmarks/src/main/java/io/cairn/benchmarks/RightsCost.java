package io.cairn.benchmarks;

import io.cairn.api.Tokens;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.rig.NodeProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures a node whose caller has a token and rights on 16 prefixes, relative to a node without an
 * access file. The two take short turns, because the difference is smaller than a machine's drift.
 */
final class RightsCost {
  private static final int PREFIXES = 16;
  private static final int IN_FLIGHT = 256;
  private static final long TURN_NANOS = 100_000_000;
  private static final byte[] VALUE = new byte[Dataset.VALUE_BYTES];
  private static final byte[][] KEYS =
      IntStream.range(0, 10_000)
          .mapToObj(i -> (prefix(i % PREFIXES) + i).getBytes(StandardCharsets.US_ASCII))
          .toArray(byte[][]::new);

  private RightsCost() {}

  private static String prefix(int number) {
    return "tenant/" + number + "/";
  }

  /**
   * @param seconds of the warm-up of each load, and again of its measurement
   */
  static void run(int seconds, PrintStream out) throws IOException, InterruptedException {
    String token = Tokens.create();
    try (TemporaryDirectory folder = new TemporaryDirectory();
        NodeProcess open = start(folder, "open", "");
        NodeProcess closed = start(folder, "closed", writeUsers(folder, token).toString())) {
      CairnClientBuilder toOpen = CairnClient.builder().endpoints(open.awaitAddress());
      CairnClientBuilder toClosed =
          CairnClient.builder().endpoints(closed.awaitAddress()).token(token);
      for (String load : List.of("put", "get", "unary get")) {
        boolean pipelining = !load.startsWith("unary");
        try (CairnClient without = toOpen.pipelining(pipelining).build();
            CairnClient with = toClosed.pipelining(pipelining).build()) {
          ratios(load, without, with, seconds);
          double[] ratios = ratios(load, without, with, seconds);
          out.printf(
              Locale.ROOT,
              "%s with rights: %.3f of the rate without (median of %d rounds; quartiles %.3f and %.3f)%n",
              load,
              ratios[ratios.length / 2],
              ratios.length,
              ratios[ratios.length / 4],
              ratios[ratios.length * 3 / 4]);
        }
      }
    }
  }

  private static Path writeUsers(TemporaryDirectory folder, String token) throws IOException {
    String prefixes =
        IntStream.range(0, PREFIXES).mapToObj(RightsCost::prefix).collect(Collectors.joining(", "));
    return Files.writeString(
        folder.resolve("access.yaml"),
        "roles: {r: {write: [%s]}}\nusers: {u: {roles: r, tokens: '%s'}}"
            .formatted(prefixes, Tokens.hash(token)));
  }

  private static NodeProcess start(TemporaryDirectory folder, String name, String accessFile)
      throws IOException {
    List<String> jvm = new ArrayList<>(JvmFlags.read());
    jvm.addAll(List.of("-Xmx1g", "-XX:+UseParallelGC"));
    return new NodeProcess(
        NodeProcess.java(jvm, folder.resolve("")),
        Map.of(
            "data-dir",
            folder.resolve(name).toString(),
            "listen",
            "127.0.0.1:0",
            "metrics-listen",
            "off",
            "access.file",
            accessFile),
        folder.resolve(name + ".log"));
  }

  /** Returns the sorted ratios of rounds in which each node goes first once. */
  private static double[] ratios(String load, CairnClient without, CairnClient with, int seconds)
      throws InterruptedException {
    double[] ratios = new double[(int) (seconds * 1_000_000_000L / (4 * TURN_NANOS))];
    for (int i = 0; i < ratios.length; i++) {
      double first = rate(load, without);
      ratios[i] = (rate(load, with) + rate(load, with)) / (first + rate(load, without));
    }
    Arrays.sort(ratios);
    return ratios;
  }

  private static double rate(String load, CairnClient client) throws InterruptedException {
    boolean puts = load.equals("put");
    long startNanos = System.nanoTime();
    int batches = 0;
    while (System.nanoTime() - startNanos < TURN_NANOS) {
      InFlight.<Object>run(
          IN_FLIGHT,
          8,
          observer -> {
            byte[] key = KEYS[ThreadLocalRandom.current().nextInt(KEYS.length)];
            CompletableFuture<?> call =
                puts ? client.async().put(key, VALUE) : client.async().get(key);
            InFlight.tell(call, observer);
          });
      batches++;
    }
    return batches / (double) (System.nanoTime() - startNanos);
  }
}
