package io.cairn.cli.cluster;

import com.google.protobuf.ByteString;
import io.cairn.api.FeedCursors;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnException;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.SplitShard;
import java.util.Collections;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
  private static final String IS_BOUNDARY = "A shard begins with this key.";
  private static final String NOT_SPLIT =
      "The shard was not split: the split was cancelled or replaced.";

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
    if (!cancel && !mayRead(key)) {
      return splitAtHiddenKey(key);
    }
    boolean done =
        cancel
            ? cluster.getShardsList().stream().allMatch(shard -> shard.getSplitAt().isEmpty())
            : hasShardFrom(cluster, key);
    if (done) {
      return nothingToDo(cancel ? "No division is pending." : IS_BOUNDARY);
    }
    long version = request(key);
    if (!cancel) {
      advanceTo(
          await(now ->
              hasShardFrom(now, key)
                  || (now.getVersion() >= version && !isSplitPending(now, key))));
      if (!hasShardFrom(cluster, key)) {
        throw CliException.failed(NOT_SPLIT);
      }
    }
    return ExitCode.OK;
  }

  /**
   * Splits at a key that the user may not read. The cluster's description hides such a boundary
   * from the user, so this waits until the pending splits have ended, and then looks for a new
   * shard.
   */
  private int splitAtHiddenKey(ByteString key) throws InterruptedException {
    long version;
    try {
      version = request(key);
    } catch (CairnException refused) {
      if (String.valueOf(refused.getMessage()).contains(SplitChange.NOT_INSIDE)) {
        return nothingToDo(IS_BOUNDARY); // the node has chosen the shard that contains the key
      }
      throw refused;
    }
    Set<Integer> known = shards(cluster, _ -> true);
    Predicate<ShardDescription> isPending = shard -> !shard.getSplitAt().isEmpty();
    Set<Integer> pending = shards(await(now -> now.getVersion() >= version), isPending);
    advanceTo(await(now -> Collections.disjoint(pending, shards(now, isPending))));
    if (known.containsAll(shards(cluster, _ -> true))) {
      throw CliException.failed(NOT_SPLIT);
    }
    return ExitCode.OK;
  }

  private long request(ByteString key) {
    return client.change(
        ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(key)).build());
  }

  private boolean mayRead(ByteString key) {
    return !cluster.hasReadable()
        || cluster.getReadable().getRangesList().stream()
            .anyMatch(range -> FeedCursors.range(range).contains(Key.of(key.toByteArray())));
  }

  private static Set<Integer> shards(DescribeResponse cluster, Predicate<ShardDescription> filter) {
    return cluster.getShardsList().stream()
        .filter(filter)
        .map(ShardDescription::getShard)
        .collect(Collectors.toSet());
  }

  private static boolean hasShardFrom(DescribeResponse cluster, ByteString key) {
    return cluster.getShardsList().stream().anyMatch(shard -> shard.getStart().equals(key));
  }

  private static boolean isSplitPending(DescribeResponse cluster, ByteString key) {
    return cluster.getShardsList().stream().anyMatch(shard -> shard.getSplitAt().equals(key));
  }
}
