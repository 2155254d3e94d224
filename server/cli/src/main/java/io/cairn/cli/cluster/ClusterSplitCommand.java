package io.cairn.cli.cluster;

import com.google.protobuf.ByteString;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.SplitShard;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn cluster split}. */
@Command(
    name = "split",
    description = {
      "Split a shard at a key, which becomes the first key of a new shard. Each shard"
          + " can then have its own leader and replicas.",
      "No data is copied, and all nodes keep serving. Writes to the shard pause briefly.",
      "If the leader cannot split the shard now, it keeps trying, even after Ctrl-C."
          + " Use --cancel to stop that."
    },
    footer = {
      "  cairn cluster split user/m          split the shard that contains user/m",
      "  cairn cluster status --all          the first key of each shard",
      "  cairn cluster balance               spread the leaders over the nodes"
    })
final class ClusterSplitCommand extends ClusterChangeCommand {

  @Parameters(arity = "0..1", paramLabel = "KEY", description = "The first key of the new shard.")
  @Nullable String text;

  @Option(names = "--cancel", order = 1, description = "Cancel a pending split.")
  boolean cancel;

  @Mixin BytesOption notation;

  @Override
  protected void checkArguments() {
    notation.check();
    if (cancel == (text != null)) {
      throw CliException.usage("Give a KEY, or --cancel.");
    }
    key();
  }

  private ByteString key() {
    return text == null ? ByteString.EMPTY : ByteString.copyFrom(notation.parse("KEY", text));
  }

  @Override
  int changeCluster() throws InterruptedException {
    ByteString key = key();
    boolean done =
        cancel
            ? cluster.getShardsList().stream().allMatch(shard -> shard.getSplitAt().isEmpty())
            : hasShardFrom(cluster, key);
    if (done) {
      return nothingToDo(cancel ? "No division is pending." : "A shard begins with this key.");
    }
    long version =
        client.change(
            ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(key)).build());
    if (!cancel) {
      advanceTo(
          await(
              now -> hasShardFrom(now, key) || (now.getVersion() >= version && !plans(now, key))));
      if (!hasShardFrom(cluster, key)) {
        throw CliException.failed("The shard was not split: the split was cancelled or replaced.");
      }
    }
    return ExitCode.OK;
  }

  private static boolean hasShardFrom(DescribeResponse cluster, ByteString key) {
    return cluster.getShardsList().stream().anyMatch(shard -> shard.getStart().equals(key));
  }

  private static boolean plans(DescribeResponse cluster, ByteString key) {
    return cluster.getShardsList().stream().anyMatch(shard -> shard.getSplitAt().equals(key));
  }
}
