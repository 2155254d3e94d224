package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.TestMetadata;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** One shard with its periodic tasks, led by this process alone. */
record OneShard(Shards shards, PeriodicTasks upkeep, DataDirectory directory) {
  /**
   * Returns once the shard serves.
   *
   * @param data an empty folder; the shard's own files are where the engines keep them
   */
  static OneShard open(
      Path data, Map<String, String> settings, Engines engines, FailStop failStop) {
    return open(data, settings, engines, failStop, () -> true);
  }

  static OneShard open(
      Path data,
      Map<String, String> settings,
      Engines engines,
      FailStop failStop,
      BooleanSupplier hasJoined) {
    Map<String, String> flags = new HashMap<>(settings);
    flags.put("data-dir", data.toString());
    NodeConfig config = NodeConfigLoader.load(flags, Map.of(), null).config();
    ProcessId self = TestMetadata.process(1);
    Shards shards =
        Shards.open(
            List.of(0),
            HeapAccount.ofThisProcess(config),
            engines,
            failStop,
            new NodeMetrics(Integer.MAX_VALUE),
            new NoLinks(),
            self);
    DataDirectory directory = DataDirectory.open(config);
    PeriodicTasks upkeep = new PeriodicTasks(shards, directory, config, 256 << 20);
    upkeep.start(hasJoined);
    shards.all().get(0).slot().onMetadata(TestMetadata.alone(self, 1));
    ShardWaits.awaitServing(shards, () -> {}, upkeep::problems);
    return new OneShard(shards, upkeep, directory);
  }

  void stop(long timeoutMillis) {
    upkeep.stopWithShards(timeoutMillis);
    upkeep.stopDiskWatch();
    directory.close();
  }
}
