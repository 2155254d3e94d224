package io.cairn.node.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.files.CheckedText;
import io.cairn.files.DurableFiles;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.metadata.ProcessId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The small files and the folders of a data directory, under damage and on a full disk. */
class SmallFilesTest {
  @TempDir Path data;

  private DataDirectory open() {
    DataDirectory directory = TestNodes.openDirectory(data);
    directory.shardNumbers().forEach(directory::checkShard);
    directory.noteStart();
    return directory;
  }

  @ParameterizedTest
  @ValueSource(strings = {"node.properties", "starts", "shards.properties", "shards/3/owner"})
  void aFlippedBitChangesNothingThatTheNodeKnows(String name) throws IOException {
    ProcessId last;
    NodeIdentity identity;
    try (DataDirectory directory = open()) {
      directory.checkShard(3);
      directory.shards().note(3, 40);
      last = directory.process();
      identity = directory.identity();
    }
    Path file = data.resolve(name);
    for (int back = (int) Files.size(file); back > 0; back--) {
      byte[] bytes = Files.readAllBytes(file);
      bytes[bytes.length - back] ^= (byte) (1 << back % 8);
      Files.write(file, bytes);
      try (DataDirectory directory = open()) {
        assertThat(directory.identity()).isEqualTo(identity);
        assertThat(directory.earlierStarts()).contains(last.incarnation());
        assertThat(directory.shardNumbers()).containsExactly(0, 3);
        directory.shards().checkLog(3, 40);
        directory.shards().note(3, 0);
        directory.shards().note(3, 40);
        last = directory.process();
      }
    }
  }

  @Test
  void anEarlierReleasesDirectoryThatIsPutBackOverThisOneStaysOld() throws IOException {
    open().close();
    String identity = CheckedText.read(data.resolve("node.properties"));
    String starts = Files.readString(data.resolve("starts"));
    open().close();
    Files.writeString(data.resolve("node.properties"), identity);
    Files.writeString(data.resolve("starts"), starts);
    try (DataDirectory directory = open()) {
      assertThat(directory.earlierStarts()).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"journal.used", "metadata-quorum/promises"})
  void aNoteIsDroppedOnlyIfAnEarlierReleaseHasRunSince(String name) throws IOException {
    open().close();
    Files.createDirectory(data.resolve("metadata-quorum"));
    Path note = Files.createFile(data.resolve(name));
    open().close();
    assertThat(note).exists();

    Files.writeString(data.resolve("starts"), "0123456789abcdef\n", StandardOpenOption.APPEND);
    open().close();

    assertThat(note).doesNotExist();
  }

  @Test
  void aNewFolderIsThereWithItsContentOrNotAtAll() throws IOException {
    try (DataDirectory directory = open()) {
      directory.shards().create(1, folder -> Files.createFile(folder.resolve("keys")));
    }
    try (DataDirectory directory = open()) {
      assertThat(directory.shardNumbers()).containsExactly(0, 1);
      assertThat(data.resolve("shards/1/keys")).exists();
      ShardFolders.Content full =
          folder -> {
            throw new IOException("No space left on device");
          };
      assertThatThrownBy(() -> directory.shards().create(1, full)).isInstanceOf(IOException.class);
    }
    try (DataDirectory directory = open()) {
      assertThat(directory.shardNumbers()).containsExactly(0);
    }
  }

  @Test
  void aShardThatIsDeletedOnAFullDiskFreesItsSpaceAndIsNotMissed() throws IOException {
    Path obstacle = data.resolve("shards.properties.tmp");
    try (DataDirectory directory = open()) {
      directory.checkShard(1);
      Files.createDirectory(obstacle);
      directory.shards().delete(1);
      directory.shards().deleteMore();
      assertThat(DurableFiles.list(data.resolve("shards")).get(1)).isEmptyDirectory();
    }
    Files.delete(obstacle);
    try (DataDirectory directory = open()) {
      assertThat(directory.shardNumbers()).containsExactly(0);
      directory.shards().deleteMore();
      assertThat(DurableFiles.list(data.resolve("shards"))).hasSize(1);
    }
  }
}
