package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SetMinInsyncReplicas;
import io.cairn.v1.SetReadLease;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The commands that {@code cairn cluster set} has replaced. They send the requests of their time,
 * so they also work at nodes that know no settings by name.
 */
abstract class FormerSetCommand extends ClusterChangeCommand {

  final void warn(String setting, String value) {
    say(
        "cairn: `cluster %s` is deprecated: use `cairn cluster set %s %s`."
            .formatted(spec.name(), setting, value));
  }

  @Command(
      name = "set-min-insync",
      hidden = true,
      description = "Deprecated: use `cairn cluster set min-insync-replicas`.",
      footer = "  cairn cluster set-min-insync 2")
  static final class MinInsync extends FormerSetCommand {

    @Parameters(paramLabel = "N", description = "How many; 0: a majority of the replicas.")
    int replicas;

    @Override
    protected void checkArguments() {
      if (replicas < 0) {
        throw CliException.usage("N must be 0 or more, not " + replicas + ".");
      }
      warn("min-insync-replicas", Integer.toString(replicas));
    }

    @Override
    int changeCluster() throws InterruptedException {
      if (cluster.getMinInsyncReplicas() == replicas) {
        return nothingToDo("It is " + replicas + " already.");
      }
      change(
          ChangeRequest.newBuilder()
              .setSetMinInsyncReplicas(SetMinInsyncReplicas.newBuilder().setReplicas(replicas)));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "set-read-lease",
      hidden = true,
      description = "Deprecated: use `cairn cluster set read-lease`.",
      footer = "  cairn cluster set-read-lease 300ms")
  static final class ReadLease extends FormerSetCommand {
    private static final Duration LONGEST = Duration.ofSeconds(10);

    @Parameters(
        paramLabel = "DURATION",
        converter = DurationConverter.OrZero.class,
        description = "How long, at most 10s; 0: no lease.")
    Duration lease = Duration.ZERO;

    @Override
    protected void checkArguments() {
      if (lease.compareTo(LONGEST) > 0) {
        throw CliException.usage("DURATION must be 0 to 10s.");
      }
      warn("read-lease", lease.isZero() ? "0" : lease.toMillis() + "ms");
    }

    @Override
    int changeCluster() throws InterruptedException {
      int millis = (int) lease.toMillis();
      if (cluster.getReadLeaseMillis() == millis) {
        return nothingToDo("It is " + millis + " ms already.");
      }
      change(
          ChangeRequest.newBuilder().setSetReadLease(SetReadLease.newBuilder().setMillis(millis)));
      return ExitCode.OK;
    }
  }
}
