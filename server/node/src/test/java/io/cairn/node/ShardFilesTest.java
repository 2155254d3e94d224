package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.files.DurableFiles;
import io.cairn.node.data.Advice;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.shard.DamagedShards;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A standalone node starts on a damaged log or store. */
@Timeout(120)
class ShardFilesTest extends OwnNodeTest {

  private Path file(String name) {
    return directory.resolve("shards/0").resolve(name);
  }

  /** Starts the node, checks that it has exactly these of the keys a to d, and puts one more. */
  private void run(String present, String next) throws Exception {
    start();
    for (String key : List.of("a", "b", "c", "d")) {
      assertThat(TestNodes.get(kv, key))
          .isEqualTo(present.contains(key) ? "value " + key : "(absent)");
    }
    kv.put(TestNodes.put(next, "value " + next));
    stop();
  }

  private List<Path> files(String part) throws IOException {
    return TestFolders.all(file("")).stream()
        .filter(path -> path.toString().contains(part))
        .toList();
  }

  private void damageRecord(String key) throws IOException {
    for (Path segment : files("H.cq4")) {
      String text = Files.readString(segment, StandardCharsets.ISO_8859_1);
      Files.writeString(
          segment, text.replace("value " + key, "valud " + key), StandardCharsets.ISO_8859_1);
    }
  }

  private void assertRefused(String... words) {
    assertThatThrownBy(() -> TestNodes.start(directory).close())
        .isInstanceOf(NodeStartException.class)
        .hasMessageContainingAll(words)
        .matches(DamagedShards::isCauseOf);
  }

  @Test
  void afterACleanStopNoFileOfTheLogIsNeeded() throws Exception {
    run("", "a");
    damageRecord("a");
    run("a", "b");
    Files.delete(files("H.cq4").get(0));
    run("ab", "c");
    Files.writeString(file("log/manifest"), "cairn");
    run("abc", "d");
  }

  @Test
  void aWriteThatOnlyTheLogHadIsGivenUpOnlyByTheOperator() throws Exception {
    run("", "a");
    run("a", "b");
    run("ab", "c");
    DurableFiles.delete(file("store"));
    damageRecord("b");
    assertRefused(
        "Shard 0 cannot be opened",
        "The log is damaged. " + Advice.KEEP,
        "is damaged at position",
        file("accept-loss").toString());
    Files.createFile(file("accept-loss"));
    run("a", "d");
    assertThat(file("accept-loss")).doesNotExist();
  }

  @Test
  void anEmptyFolderIsNoticedWithoutTheListOfShards() throws Exception {
    run("", "a");
    DurableFiles.delete(file(""));
    Files.createDirectory(file(""));
    Files.delete(directory.resolve("shards.properties"));

    assertRefused("is missing or empty");
  }

  @Test
  void aLogKeepsItsRecordsIfTheStoreIsDamagedToo() throws Exception {
    run("", "a");
    run("a", "b");
    damageRecord("b");
    for (Path table : files(".sst")) {
      String text = Files.readString(table, StandardCharsets.ISO_8859_1);
      Files.writeString(table, text.replace("value a", "valud a"), StandardCharsets.ISO_8859_1);
    }
    List<Path> segments = files("H.cq4");

    assertRefused(".sst");
    assertThat(files("H.cq4")).containsAll(segments);
  }

  @Test
  void aStoreWithoutALogGetsNoEmptyOne() throws Exception {
    run("", "a");
    run("a", "b");
    DurableFiles.delete(file("log"));
    assertRefused(file("log") + " is missing", Advice.KEEP);
    assertThat(file("log")).doesNotExist();
    Files.createFile(file("accept-loss"));
    run("ab", "c");
    run("abc", "d");
  }

  @Test
  void aManifestThatIsCutShortCostsNoTable() throws Exception {
    run("", "a");
    try (ReplicaLog log =
        ChronicleLog.open(
            file("log"), new JournalOptions(8 << 20, 8 << 20, 0, 16 << 20, 4 << 20, 0), null)) {
      log.reset(log.endOffset(), log.lastRecordCrc(), log.lastEpoch());
    }
    Path manifest = files("MANIFEST-").get(0);
    byte[] sound = Files.readAllBytes(manifest);
    Files.write(manifest, Arrays.copyOf(sound, sound.length - 100));
    List<Path> before = files("");
    assertRefused("MANIFEST", "The store is damaged.");
    assertThat(files("")).isEqualTo(before);
    Files.write(manifest, sound);
    run("a", "b");
  }
}
