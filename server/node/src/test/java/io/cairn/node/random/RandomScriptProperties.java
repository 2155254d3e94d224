package io.cairn.node.random;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.CairnNode;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ReplicaChange;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import net.jqwik.api.Data;
import net.jqwik.api.ForAll;
import net.jqwik.api.FromData;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple.Tuple1;
import org.jspecify.annotations.Nullable;

/**
 * One random script gets the same answers from a sorted map, from one shard, and from shards that
 * split, merge and move meanwhile. The seed repeats the script, not its timing.
 */
@Tag("cluster")
class RandomScriptProperties {
  private static final int STEPS = 700;

  @Data
  Iterable<Tuple1<Long>> seeds() {
    return Seeds.orElse(1);
  }

  @Property
  @FromData("seeds")
  void allStoresAgreeWithASortedMap(@ForAll long seed) throws IOException {
    Script script = new Script(seed, STEPS);
    Stores.withStandalone(Map.of(), node -> run(seed, script, List.of(node), null));
    Stores.withCluster(
        Map.of(),
        (cluster, nodes) -> {
          cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
          cluster.propose(new ChangeSetting(ClusterSetting.READ_LEASE, seed % 3 == 0 ? 200 : 0));
          // With two replicas on three nodes, no node can serve all keys by itself.
          cluster.propose(
              new ReplicaChange.RemoveReplica(
                  0, cluster.metadata().shardsByKey().getFirst().leader() % 3 + 1));
          Reshaper reshaper = new Reshaper(cluster);
          run(seed, script, nodes, reshaper);
          assertThat(reshaper.splits()).as("splits with seed %d", seed).isGreaterThanOrEqualTo(5);
          assertThat(reshaper.merges()).as("merges with seed %d", seed).isGreaterThanOrEqualTo(3);
        });
  }

  private static void run(
      long seed, Script script, List<CairnNode> nodes, @Nullable Reshaper reshaper) {
    boolean pipelining = (seed % 2 == 0) == (reshaper == null);
    try (Run run = new Run(nodes, pipelining, script.watched, reshaper);
        StopAlarm alarm = new StopAlarm(nodes)) {
      for (int i = 0; i < script.steps.size(); i++) {
        Step step = script.steps.get(i);
        try {
          step.run(run);
          alarm.requireSilence();
        } catch (RuntimeException | AssertionError failed) {
          String store = reshaper == null ? "one shard" : reshaper.toString();
          throw Seeds.failure(
              RandomScriptProperties.class,
              seed,
              "step " + i + " on " + store + "\n" + alarm + "\n" + step,
              failed);
        }
      }
      if (reshaper != null) {
        System.out.printf(
            Locale.ROOT,
            "seed %d: %d splits, %d merges, vague answers: %s%n",
            seed,
            reshaper.splits(),
            reshaper.merges(),
            run.vagueAnswers);
      }
      assertThat(run.vagueAnswers).as("with seed %d", seed).hasSizeLessThan(STEPS / 50);
      assertThat(run.watchers.stream().mapToInt(Watcher::resumes).sum())
          .as("watches that were resumed with seed %d", seed)
          .isGreaterThanOrEqualTo(10);
      assertThat(run.watchers.stream().mapToInt(Watcher::changes).sum())
          .as("changes that watches got with seed %d", seed)
          .isGreaterThanOrEqualTo(100);
    }
  }
}
