package io.cairn.cli.demo;

import io.cairn.cli.shell.CliException;
import io.cairn.client.CairnClient;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The settings of the demo's nodes, and the waits that its scenarios share. */
public final class DemoNodes {
  static final int SIZE = 3;
  static final long POLL_MILLIS = 20;
  static final Duration PATIENCE = Duration.ofMinutes(2);

  /**
   * Settings for small files, because all nodes share one disk and allocate their logs in advance.
   */
  public static final Map<String, String> SMALL =
      Map.of(
          "log.segment-size", "16MiB",
          "limits.max-unapplied", "16MiB",
          "log.disk-reserve", "64MiB",
          "storage.block-cache", "32MiB");

  private DemoNodes() {}

  /**
   * The nodes share this machine: little memory, and only the compiler that starts quickly. The
   * launcher lets the user's options win over these.
   */
  static Program program(Path launcher) {
    return Program.cairn(launcher)
        .with(Map.of("_CAIRN_DEFAULTS", "-Xmx256m -XX:TieredStopAtLevel=1"));
  }

  static ShardDescription shard(DescribeResponse cluster) {
    return cluster.getShardsCount() == 0
        ? ShardDescription.getDefaultInstance()
        : cluster.getShards(0);
  }

  /** Waits until the client sees the cluster in a state, and returns that state. */
  static DescribeResponse await(
      CairnClient client, String what, Predicate<DescribeResponse> reached) {
    DescribeResponse[] last = new DescribeResponse[1];
    BooleanSupplier isReached =
        () -> {
          last[0] = client.describe();
          return reached.test(last[0]);
        };
    if (!Waits.until(PATIENCE, POLL_MILLIS, isReached)) {
      throw CliException.failed("Waited " + PATIENCE.toSeconds() + " s in vain for " + what + ".");
    }
    return last[0];
  }

  static ManagedChannel channelTo(String address) {
    return Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
  }
}
