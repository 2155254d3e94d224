package io.cairn.cli.cluster;

import io.cairn.cli.shell.CliException;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The option that names the shards to change. */
final class ShardsOption {

  @Option(
      names = "--shards",
      order = 3,
      split = ",",
      paramLabel = "SHARD",
      description = "Only these shards. Default: all.")
  final List<Integer> numbers = new ArrayList<>();

  /** True if the option is not given, so that it stands for all shards. */
  boolean isEmpty() {
    return numbers.isEmpty();
  }

  /** Returns the shards that the option stands for. Refuses one that the cluster does not have. */
  Stream<ShardDescription> of(DescribeResponse cluster) {
    numbers.forEach(shard -> known(cluster, shard));
    return cluster.getShardsList().stream()
        .filter(shard -> isEmpty() || numbers.contains(shard.getShard()));
  }

  /** Returns the numbers of those chosen shards that meet a condition. */
  List<Integer> where(DescribeResponse cluster, Predicate<ShardDescription> condition) {
    return of(cluster).filter(condition).map(ShardDescription::getShard).toList();
  }

  /** Refuses a shard that the cluster does not have. */
  static void known(DescribeResponse cluster, int shard) {
    List<Integer> shards =
        cluster.getShardsList().stream().map(ShardDescription::getShard).toList();
    if (!shards.contains(shard)) {
      throw CliException.failed(
          "There is no shard " + shard + ", only " + ClusterView.list(shards) + ".");
    }
  }
}
