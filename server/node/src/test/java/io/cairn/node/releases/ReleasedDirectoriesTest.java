package io.cairn.node.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.Changes;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.VersionedValue;
import io.cairn.client.WatchOptions;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.config.CairnVersion;
import io.cairn.node.releases.Recording.Row;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.journal.LogInspector;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The directories of standalone nodes of every release open whole. */
class ReleasedDirectoriesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration LONGEST_TTL = Duration.ofDays(3650);

  @TempDir Path folder;

  static List<String> killed() throws IOException {
    return Recording.releasesWith("killed");
  }

  static List<String> busy() throws IOException {
    return Recording.releasesWith("busy");
  }

  @Test
  void theOldestLevelIsKnownForGoodSoThatReleasesCanBeSkipped() throws IOException {
    assertThat(CairnVersion.release().oldestLevel()).isEqualTo(1);
    // The metadata's first rules tell release 0.2 from all later ones by this.
    assertThat(CairnVersion.release().newestLevel()).isGreaterThan(1);
    assertThat(killed())
        .contains("149962e", "01994544", "0e0b1910", "7654fa73", "7aa37406", "22a0f22d");
  }

  @ParameterizedTest
  @MethodSource("killed")
  void aKilledNodeHasAllItsKeys(String release) throws IOException {
    Recording recording = Recording.unpack(release, "killed", folder);
    try (CairnNode node = TestNodes.start(recording.node(1));
        CairnClient client = Recording.client(node)) {
      recording.assertWhole(client);
    }
  }

  @ParameterizedTest
  @MethodSource("busy")
  void aNodeThatWasKilledAmidItsWorkContinuesIt(String release) throws IOException {
    Recording recording = Recording.unpack(release, "busy", folder);
    assertThat(loseWhatOnlyTheJournalHadFsynced(recording.node(1))).isPositive();
    try (CairnNode node = TestNodes.start(recording.node(1), Map.of("log.retention", "64MiB"));
        CairnClient client = Recording.client(node)) {
      Map<String, Row> rows = Recording.rows(client);
      Map<String, Row> expected = recording.expected();
      Row lives = Objects.requireNonNull(expected.remove("lives"));
      assertThat(rows).containsAllEntriesOf(expected);
      assertTransactionsAreWhole(client, rows, Files.readAllLines(folder.resolve("confirmed")));
      assertCursorContinues(client, Files.readString(folder.resolve("cursor")).strip());
      if (Instant.now().isBefore(lives.modified().plus(LONGEST_TTL))) {
        VersionedValue living = Objects.requireNonNull(client.get("lives".getBytes(UTF_8)));
        assertThat(living.ttlMillis()).isPositive();
      }
      await().until(() -> !client.exists("expires".getBytes(UTF_8)));
    }
  }

  /** Until then the release that wrote the directory can open it again. */
  @Test
  void theJournalIsWrittenOnlyAfterTheLevelHasRisen() throws Exception {
    Path directory = Recording.unpack("01994544", "busy", folder).node(1);
    Path journal = directory.resolve("journal");
    try (CairnNode node = TestNodes.start(directory);
        CairnClient client = Recording.client(node)) {
      writeToSeveralShards(client);
      assertThat(node.identity().level()).isEqualTo(1);
      assertThat(node.cluster().millisUntilLevelRises()).isPositive();
      assertThat(journal).isEmptyDirectory();

      node.cluster().quorum().propose(new FeatureLevel.Raise(2, true)).get();
      await()
          .until(() -> {
            writeToSeveralShards(client);
            return Files.exists(journal.resolve("queue"));
          });
      assertThat(node.identity().level()).isEqualTo(2);
    }
  }

  private static void writeToSeveralShards(CairnClient client) {
    IntStream.range(0, 520)
        .mapToObj(i -> ((char) ('a' + i % 26) + "/level").getBytes(UTF_8))
        .map(key -> client.async().put(key, key, ConsistencyLevel.STRONG))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private static void assertTransactionsAreWhole(
      CairnClient client, Map<String, Row> rows, List<String> confirmed) {
    assertThat(numbers(rows, "a-pair/")).containsAll(confirmed).isEqualTo(numbers(rows, "z-pair/"));
    // A part that stayed prepared would block its keys.
    client.clear(KeyRange.prefix("z-pair/".getBytes(UTF_8)), ConsistencyLevel.STRONG);
    client.clear(KeyRange.prefix("a-pair/".getBytes(UTF_8)), ConsistencyLevel.STRONG);
  }

  private static List<String> numbers(Map<String, Row> rows, String prefix) {
    return rows.keySet().stream()
        .filter(key -> key.startsWith(prefix))
        .map(key -> key.substring(prefix.length()))
        .toList();
  }

  /** The cursor was saved before two splits, and ten keys were written after them. */
  private static void assertCursorContinues(CairnClient client, String cursor) {
    List<String> keys = new ArrayList<>();
    try (Changes changes =
        client.watch(WatchOptions.prefix("h/").from(Base64.getDecoder().decode(cursor)))) {
      while (keys.size() < 10) {
        Objects.requireNonNull(changes.next(PATIENCE))
            .changes()
            .forEach(change -> keys.add(new String(change.key(), UTF_8)));
      }
    }
    assertThat(keys)
        .hasSize(10)
        .doesNotHaveDuplicates()
        .allMatch(key -> key.matches("h/(0|new)/.*"));
  }

  /**
   * Acts as a power cut would: erases from each log the last record that the shared journal has.
   * Returns the number of such records.
   */
  private static int loseWhatOnlyTheJournalHadFsynced(Path node) throws IOException {
    int lost = 0;
    try (Stream<Path> shards = Files.list(node.resolve("shards"))) {
      for (Path log :
          shards
              .filter(shard -> !shard.toString().endsWith(".deleted"))
              .map(shard -> shard.resolve("log"))
              .toList()) {
        List<LogInspector.RecordFound> records = records(log, null);
        for (int i = records.size() - 1; i >= 0; i--) {
          if (eraseIfInJournal(log, node.resolve("journal"), records.get(i), records.size())) {
            lost++;
            break;
          }
        }
      }
    }
    return lost;
  }

  private static boolean eraseIfInJournal(
      Path log, Path journal, LogInspector.RecordFound found, int records) throws IOException {
    Path segment = log.resolve(found.segment()).resolve("19700101-0000H.cq4");
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      byte[] saved = new byte[found.record().lengthBytes()];
      file.seek(found.position());
      file.readFully(saved);
      file.seek(found.position());
      file.write(new byte[saved.length]);
      if (records(log, journal).size() == records) {
        return true;
      }
      file.seek(found.position());
      file.write(saved);
      return false;
    }
  }

  private static List<LogInspector.RecordFound> records(Path log, @Nullable Path journal) {
    List<LogInspector.RecordFound> records = new ArrayList<>();
    LogInspector.inspect(
        log,
        journal,
        new LogInspector.Visitor() {
          @Override
          public void onRecord(LogInspector.RecordFound record) {
            records.add(record);
          }
        });
    return records;
  }
}
