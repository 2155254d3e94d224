package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.node.releases.Recording;
import io.cairn.node.shard.Shard;
import io.cairn.node.upkeep.FileCheck;
import io.cairn.replication.core.TestFolders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The scrub finds damage that no request meets. A standalone node reports it, and keeps serving.
 */
@Timeout(120)
class ScrubTest {

  @TempDir Path directory;

  private CairnNode start(String every) {
    return CairnNode.start(
        TestNodes.load(
            Map.of(
                "data-dir",
                directory.toString(),
                "listen",
                "127.0.0.1:0",
                "metrics-listen",
                "off",
                "storage.scrub-every",
                every)));
  }

  private static void fill(CairnNode node) {
    try (CairnClient client = Recording.client(node)) {
      byte[] value = new byte[200_000];
      new Random(1).nextBytes(value);
      client.put(new byte[] {1}, value);
    }
  }

  @Test
  void damageInATableIsReportedUntilTheFileIsMended() throws IOException {
    try (CairnNode node = start("168h")) {
      fill(node);
    }
    Path table = largestTable();
    flip(table);
    // As if a scrub had been interrupted a moment ago, long after the last complete one.
    Files.writeString(
        directory.resolve("shards/0/scrub"), "done-millis=1\ntable=0\nlog-offset=0\n");
    try (CairnNode node = start("168h")) {
      awaitDamage(node, table);
    }
    try (CairnNode node = start("0s")) {
      assertThat(node.problems()).anyMatch(each -> each.contains("Shard 0 is damaged"));
    }
    flip(table);
    try (CairnNode node = start("168h")) {
      await()
          .untilAsserted(
              () -> assertThat(node.problems()).noneMatch(each -> each.contains("damaged")));
    }
  }

  @Test
  void damageInTheLogIsFoundThoughItsRecordIsInMemory() throws IOException {
    try (CairnNode node = start("1s")) {
      fill(node);
      Path segment =
          Collections.max(
              TestFolders.files(directory.resolve("shards/0/log"), "seg[^/]*/[^/]*\\.cq4"));
      flip(segment);
      awaitDamage(node, segment);
      assertThat(node.failureOrNull()).isNull();
    }
  }

  @Test
  void aCheckContinuesWhereAnEarlierOneStopped() {
    try (CairnNode node = start("0s")) {
      fill(node);
      Shard shard = node.shards().get(0);
      shard.store().flush();
      FileCheck check = new FileCheck(shard, FileCheck.Place.START);
      int steps = 0;
      for (; !check.isDone(); steps++) {
        check.step();
        check = new FileCheck(shard, check.place());
      }
      assertThat(steps).isEqualTo(shard.store().tableFiles().size() + 1);
    }
  }

  private static void awaitDamage(CairnNode node, Path file) {
    await()
        .untilAsserted(
            () -> assertThat(node.problems()).anyMatch(each -> each.contains(file.toString())));
  }

  private Path largestTable() throws IOException {
    return Collections.max(
        TestFolders.files(directory.resolve("shards/0/store"), ".*\\.sst"),
        Comparator.comparingLong(file -> file.toFile().length()));
  }

  /** Flips a bit of the large value. */
  private static void flip(Path file) throws IOException {
    TestFolders.flipBit(file, 150_000);
  }
}
