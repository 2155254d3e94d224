package io.cairn.benchmarks;

import io.cairn.api.Forwarding;
import io.cairn.timing.Turns;
import io.cairn.v1.Consistency;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Map;

/**
 * Compares unary STRONG puts that a follower forwards with those sent to the leader, on three nodes
 * in processes of their own. The ways take short turns, so that each meets the same machine.
 */
final class ForwardedPuts {

  private static final int IN_FLIGHT = 64;
  private static final int KEYS = 20_000;
  private static final Duration TURN = Duration.ofMillis(250);

  private ForwardedPuts() {}

  /** Returns true if no measured put has failed. */
  static boolean run(Duration warmUp, Duration time, PrintStream out)
      throws IOException, InterruptedException {
    // Cold followers on a busy machine would fall out of sync at the first puts.
    Map<String, String> patient =
        Map.of("replication.lag-timeout", "30s", "cluster.failure-timeout", "30s");
    try (Testbed cluster = Testbed.start(3, true, patient)) {
      int leader = cluster.leaderPort();
      int follower =
          cluster.clientPorts().stream().filter(port -> port != leader).findFirst().orElseThrow();
      var off = MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false));
      try (UnaryCalls direct = new UnaryCalls(leader, KEYS, key -> "", off);
          UnaryCalls toLeader = new UnaryCalls(leader, KEYS, key -> "");
          UnaryCalls toFollower = new UnaryCalls(follower, KEYS, key -> "")) {
        Turns turns =
            new Turns()
                .add("at the leader, forwarding off", side(cluster, direct))
                .add("at the leader", side(cluster, toLeader))
                .add("at a follower", side(cluster, toFollower));
        out.print(turns.warmUp(warmUp).runFor(time).report());
        return turns.failed() == 0;
      }
    }
  }

  private static Turns.Side side(Testbed cluster, UnaryCalls calls) {
    return () -> cluster.turn(IN_FLIGHT, TURN, calls.puts(Consistency.CONSISTENCY_STRONG));
  }
}
