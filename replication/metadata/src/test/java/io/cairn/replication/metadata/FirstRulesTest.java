package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.metadata.legacy.FirstRules;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The recording has random histories that the classes of release 0.1 have judged and encoded: each
 * change, then the metadata after it, or no bytes if nothing changed.
 */
class FirstRulesTest {
  private static final int HISTORIES = 20;
  private static final int STEPS = 200;

  private record Step(MetadataChange change, ClusterMetadata after) {}

  @Test
  void everyChangeOfTheFirstReleaseHasTheResultThatItHadThen() throws IOException {
    for (List<Step> history : histories()) {
      ClusterMetadata metadata = ClusterMetadata.empty();
      for (Step step : history) {
        if (FirstRules.apply(metadata, step.change()) instanceof Applied applied) {
          metadata = applied.metadata();
        }
        assertThat(metadata).as("after %s", step.change()).isEqualTo(step.after());
      }
    }
  }

  @Test
  void aSecondHashedShardIsNotSkippedInSilence() throws IOException {
    ClusterMetadata metadata = histories().getFirst().get(6).after();
    assertThatThrownBy(() -> FirstRules.apply(metadata, new CreateShard(1, List.of(1), 0)))
        .hasMessageContaining("cairn migrate");
  }

  /** Release 0.2 knows level 1 only, and has judged the old log by its own rules. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aLogIsReplayedAsByTheReleaseThatTookItOver(int newestLevel, @TempDir Path directory)
      throws Exception {
    List<Step> history = histories().getFirst().subList(0, 30);
    List<MetadataChange> log = new ArrayList<>(history.stream().map(Step::change).toList());
    Register successor =
        new Register(
            new ProcessId(9, new UUID(0, 9), 1),
            List.of("n9"),
            0,
            new Release("1", 1, newestLevel));
    log.add(successor);
    ClusterMetadata byFirstRules = replay(history.get(29).after(), List.of(successor));
    ClusterMetadata byLevelOne = replay(ClusterMetadata.empty(), log);
    assertThat(byFirstRules).isNotEqualTo(byLevelOne);
    ClusterMetadata expected = newestLevel == 1 ? byLevelOne : byFirstRules;

    try (RatisCluster cluster = new RatisCluster(1, 1, directory, options -> options)) {
      RatisMetadata member = cluster.start(1);
      for (MetadataChange change : log) {
        member.propose(change).get();
      }
      cluster.stop(1);
      deleteSnapshots(cluster.log(1).resolveSibling("sm")); // as after a kill
      assertThat(QuorumFiles.read(directory.resolve("n1"), false)).isEqualTo(expected);
      cluster.start(1);
      cluster.awaitAllKnow(expected);
    }
  }

  private static ClusterMetadata replay(ClusterMetadata from, List<MetadataChange> changes) {
    ClusterMetadata metadata = from;
    for (MetadataChange change : changes) {
      if (metadata.apply(change) instanceof Applied applied) {
        metadata = applied.metadata();
      }
    }
    return metadata;
  }

  private static void deleteSnapshots(Path folder) throws IOException {
    for (Path file : DurableFiles.list(folder)) {
      Files.delete(file);
    }
  }

  private static List<List<Step>> histories() throws IOException {
    List<List<Step>> histories = new ArrayList<>();
    try (InputStream file = FirstRulesTest.class.getResourceAsStream("changes-149962e.gz");
        DataInputStream in =
            new DataInputStream(new GZIPInputStream(Objects.requireNonNull(file)))) {
      while (histories.size() < HISTORIES) {
        List<Step> steps = new ArrayList<>();
        ClusterMetadata metadata = ClusterMetadata.empty();
        while (steps.size() < STEPS) {
          MetadataChange change = MetadataCodec.decodeChange(in.readNBytes(in.readInt()));
          byte[] after = in.readNBytes(in.readInt());
          metadata = after.length == 0 ? metadata : MetadataCodec.decodeMetadata(after);
          steps.add(new Step(change, metadata));
        }
        histories.add(steps);
      }
    }
    return histories;
  }
}
