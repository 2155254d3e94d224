package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member alone either keeps every agreed change, or does not start and changes nothing. */
@Tag("cluster")
@Tag("drawn")
class DamagedFilesTest {
  private final Path root;
  @AutoClose private final RatisCluster cluster;
  private final MemberFolder folder;
  private ClusterMetadata agreed;

  /** Leaves a snapshot, a closed segment, and an open one with a change after the snapshot. */
  DamagedFilesTest(@TempDir Path directory) throws Exception {
    RatisOptions.Storage small = new RatisOptions.Storage(1_000, 1_024);
    cluster =
        new RatisCluster(1, 1, directory, options -> RatisCluster.withStorage(options, small));
    folder = MemberFolder.of(cluster.options(1));
    root = folder.root();
    RatisCluster.applyBy(cluster.start(1), Changes.minInsyncReplicas(1));
    cluster.stop(1);
    agreed = RatisCluster.applyBy(cluster.start(1), Changes.minInsyncReplicas(2));
    cluster.stop(1);
    Path last =
        Objects.requireNonNull(
            new SnapshotFiles(folder.group(), new DamageReport()).newestOrNull());
    Files.delete(last); // as after a kill
    Files.delete(Path.of(last + ".md5"));
  }

  @Test
  void theLeftoversOfAPowerCutOrAFullDiskAreRepaired() throws Exception {
    byte[] torn = Arrays.copyOf(new byte[] {60, 8, 2, 16, 99}, 700);
    torn[600] = 1; // a later sector has reached the disk
    Files.write(openSegment(), torn, StandardOpenOption.APPEND);
    Files.write(folder.vote(), new byte[0]);
    Files.write(folder.members(), new byte[0]);
    Files.move(folder.group().resolve("sm"), folder.group().resolve("sm.tmp20260101"));
    assertContinues(cluster.start(1));
    assertThat(root.resolve("set-aside")).isDirectoryContaining("glob:**log_inprogress*");
  }

  @Test
  void anAcknowledgedEndThatLooksTornIsRefused() throws Exception {
    byte[] bytes = Files.readAllBytes(openSegment());
    Arrays.fill(bytes, bytes.length - 30, bytes.length, (byte) 0);
    Files.write(openSegment(), bytes);
    Map<Path, byte[]> before = files();
    assertThatThrownBy(() -> cluster.start(1))
        .hasMessageContaining(openSegment() + " is torn or damaged")
        .hasMessageContaining("cairn backup salvage");
    assertThat(files()).containsExactlyEntriesOf(before);
  }

  @Test
  void noDamageLosesAChangeATermOrTheMembersInSilence() throws IOException {
    Map<Path, byte[]> sound = files();
    for (Path file : sound.keySet()) {
      byte[] bytes = Objects.requireNonNull(sound.get(file));
      for (int at = 0; at < bytes.length; at += at < 10 ? 1 : 13) {
        byte[] flipped = bytes.clone();
        flipped[at] ^= (byte) (1 << (at % 8));
        for (byte[] damaged : List.of(flipped, Arrays.copyOf(bytes, at))) {
          Files.write(file, damaged);
          assertRepairedOrRefused(file, sound);
        }
      }
      Files.delete(file);
      assertRepairedOrRefused(file, sound);
    }
  }

  private void assertRepairedOrRefused(Path file, Map<Path, byte[]> sound) throws IOException {
    MemberInspection damaged = new MemberInspection(folder);
    assertThat(damaged.isWhole() || file.toString().contains("log_")).as("%s", file).isTrue();
    if (damaged.isWhole()) {
      damaged.prepare(1, new RaftHardState(root));
      assertThat(new MemberInspection(folder).findings()).isEmpty();
      assertThat(QuorumFiles.read(root, false)).isEqualTo(agreed);
      assertThat(folder.members()).hasBinaryContent(sound.get(folder.members()));
      assertThat(folder.vote()).content().matches("term=[2-9]\nvotedFor=1\n");
    }
    DurableFiles.delete(root);
    for (Map.Entry<Path, byte[]> each : sound.entrySet()) {
      Files.createDirectories(each.getKey().getParent());
      Files.write(each.getKey(), each.getValue());
    }
  }

  @Test
  void aRunningMemberRewritesItsFilesFromMemory() throws Exception {
    RatisMetadata member = cluster.start(1);
    assertContinues(member);
    DurableFiles.delete(folder.group());
    assertThat(member.check()).isNotEmpty();
    assertContinues(member);
    cluster.stop(1);
    assertContinues(cluster.start(1));
  }

  @Test
  void anElectionWhoseVoteCouldNotBeWrittenIsRepeated() throws Exception {
    File obstacle = new File(folder.vote() + ".tmp");
    // Ratis announces its snapshot before its first election. A restart asks whether the disk is
    // full.
    try (RatisMetadata member = new RatisMetadata(cluster.options(1), cause -> obstacle.delete())) {
      member.listen(loaded -> {
        if (loaded.version() == 1) {
          assertThat(obstacle.mkdir()).isTrue();
        }
      });
      member.begin();
      assertContinues(member);
      assertThat(obstacle).doesNotExist();
    }
  }

  private void assertContinues(RatisMetadata member) throws Exception {
    long before = agreed.version();
    agreed = RatisCluster.applyBy(member, Changes.minInsyncReplicas((int) before + 1));
    assertThat(agreed.version()).isEqualTo(before + 1);
    assertThat(member.check()).isEmpty();
  }

  private Path openSegment() throws IOException {
    return files().keySet().stream()
        .filter(file -> file.toString().contains("log_inprogress"))
        .findAny()
        .orElseThrow();
  }

  private Map<Path, byte[]> files() throws IOException {
    Map<Path, byte[]> files = new TreeMap<>();
    for (Path file : TestFolders.files(root, ".*")) {
      files.put(file, Files.readAllBytes(file));
    }
    return files;
  }
}
