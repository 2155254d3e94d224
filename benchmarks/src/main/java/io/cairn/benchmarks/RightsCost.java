package io.cairn.benchmarks;

import io.cairn.api.Tokens;
import io.cairn.client.CairnClient;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.Turns;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
  private static final Duration TURN = Duration.ofMillis(100);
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
   * @param time of the warm-up of each load, and again of its measurement
   * @return true if no measured call has failed
   */
  static boolean run(Duration time, PrintStream out) throws IOException, InterruptedException {
    String token = Tokens.create();
    long failed = 0;
    try (Testbed open = Testbed.start(1, true);
        Testbed closed = new Testbed()) {
      Path users = writeUsers(closed.processes().folder(), token);
      closed.processes().start("closed", 1, Map.of("access.file", users.toString()));
      for (String load : List.of("put", "get", "unary get")) {
        boolean pipelining = !load.startsWith("unary");
        try (CairnClient without = open.client().pipelining(pipelining).build();
            CairnClient with = closed.client().token(token).pipelining(pipelining).build()) {
          Turns turns =
              new Turns()
                  .add(
                      load + " without rights",
                      () -> open.turn(IN_FLIGHT, TURN, calls(load, without)))
                  .add(
                      load + " with rights", () -> closed.turn(IN_FLIGHT, TURN, calls(load, with)));
          out.print(turns.warmUp(time).runFor(time).report());
          failed += turns.failed();
        }
      }
    }
    return failed == 0;
  }

  private static Path writeUsers(Path folder, String token) throws IOException {
    String prefixes =
        IntStream.range(0, PREFIXES).mapToObj(RightsCost::prefix).collect(Collectors.joining(", "));
    return Files.writeString(
        folder.resolve("access.yaml"),
        "roles: {r: {write: [%s]}}\nusers: {u: {roles: r, tokens: '%s'}}"
            .formatted(prefixes, Tokens.hash(token)));
  }

  private static Operations calls(String load, CairnClient client) {
    boolean puts = load.equals("put");
    return (number, answer) -> {
      byte[] key = KEYS[ThreadLocalRandom.current().nextInt(KEYS.length)];
      answer.from(puts ? client.async().put(key, VALUE) : client.async().get(key));
    };
  }
}
