package io.cairn.cli.backup;

import static io.cairn.replication.core.Utf8.key;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.client.VersionedValue;
import io.cairn.files.DurableFiles;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Salvages copies of one node's directory. Shard 0 has the keys below "m". Its logs end with one
 * decided and one undecided transaction, whose parts are prepared in shard 1.
 */
class SalvageTest {
  private static final Map<String, String> SMALL =
      Map.of(
          "log.segment-size", "4MiB",
          "log.max-record", "1MiB",
          "limits.max-value", "512KiB",
          "limits.max-unapplied", "4MiB",
          "log.disk-reserve", "16MiB");
  private static final String WHOLE = "a=1 b=decided lease=1 n=decided o=old";

  @TempDir static Path shared;
  private static Path beforeSplit;
  private static Path newest;

  @TempDir Path own;

  @BeforeAll
  static void write() throws IOException {
    beforeSplit = shared.resolve("before-split");
    newest = shared.resolve("newest");
    try (CairnNode node = TestNode.start(newest, SMALL)) {
      for (String key : List.of("a", "n", "o", "p", "q1", "z")) {
        run(node, "put", key, "old");
      }
    }
    TestFolders.copy(newest, beforeSplit);
    try (CairnNode node = TestNode.start(newest, SMALL)) {
      run(node, "cluster", "split", "m");
      run(node, "put", "a", "1");
      run(node, "put", "lease", "1", "--ttl", "10h");
      run(node, "delete", "z");
    }
    TransactionId decided = new TransactionId(0, 3, 1);
    append(0, OpenTransactions.decide(decided, List.of(1), 0, 0), put("b", "decided"));
    append(
        1,
        prepare(
            decided,
            Operation.deleteRange(key("q"), key("r"), 0, 0),
            put("n", "decided"),
            Operation.delete(key("p"), 0, 0)),
        prepare(new TransactionId(0, 3, 2), put("o", "undecided")));
  }

  @Test
  void aDecidedTransactionIsWholeAndNothingInTheDirectoryChanges() throws IOException {
    Map<Path, Long> files = TestFolders.checksums(newest);

    assertThat(salvage(newest).exitCode()).isZero();

    assertThat(salvaged()).isEqualTo(WHOLE);
    assertThat(TestFolders.checksums(newest)).isEqualTo(files);
  }

  @Test
  void aReplicaFromBeforeASplitBringsBackNoDeletedKey() throws IOException {
    assertThat(salvage(beforeSplit, newest).exitCode()).isZero();
    assertThat(salvaged()).isEqualTo(WHOLE);
  }

  @Test
  void aMissingRangeAndItsTransactionsAreNamed() throws IOException {
    Path part = TestFolders.copy(newest, own.resolve("part"));
    DurableFiles.delete(part.resolve("shards/0"));

    TestShell.Result result = salvage(part);

    assertThat(result.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(result.err())
        .contains("MISSING: the keys below 'm'", "IN DOUBT: the key 'n'", "from 'q' below 'r'");
    TestShell.Result listed = new TestShell().run("backup", "list", backup());
    assertThat(listed.out() + listed.err()).contains("MISSING");
    assertThat(salvaged()).isEqualTo("n=old o=old p=old q1=old");
  }

  @Test
  void anotherReplicaStandsInForADamagedOne() throws IOException {
    Path damaged = TestFolders.copy(newest, own.resolve("damaged"));
    try (Stream<Path> files = Files.list(damaged.resolve("shards/1/store"))) {
      for (Path table : files.filter(file -> file.toString().endsWith(".sst")).toList()) {
        Files.write(table, new byte[(int) Files.size(table)]);
      }
    }

    TestShell.Result result = salvage(damaged, newest);

    assertThat(result.err()).contains("Shard 1 of node 1 cannot be read");
    assertThat(salvaged()).isEqualTo(WHOLE);
  }

  @Test
  void wrongDirectoriesAreRefusedAndLeaveNoBackup() {
    Path other = own.resolve("other");
    CairnNode running = TestNode.start(other, SMALL);
    try (running) {
      assertThat(salvage(other).err()).contains("A node is running");
    }
    assertThat(salvage(newest, other).err()).contains("are not of the same cluster");
    assertThat(salvage(newest, newest).err()).contains("is named twice");
    assertThat(salvage(own.resolve("absent")).err()).contains("is not the data directory");
    assertThat(salvage(own).err()).contains("which must not change");
    assertThat(new TestShell().run("backup", "list", backup()).err()).contains("no backup");
  }

  private String backup() {
    return own.resolve("backup").toString();
  }

  private TestShell.Result salvage(Path... from) {
    return new TestShell()
        .run(
            Stream.concat(
                    Stream.of("backup", "salvage", backup(), "--scratch", own.toString()),
                    Stream.of(from).map(path -> "--data-dir=" + path))
                .toArray(String[]::new));
  }

  /** Restores the backup, and returns its entries. */
  private String salvaged() {
    try (CairnNode node = TestNode.start(own.resolve("restored"), SMALL);
        CairnClient client = TestNodes.clientOf(node).build()) {
      TestShell.Result restored = TestNode.shell(node).run("restore", backup(), "--lower-versions");
      assertThat(restored.exitCode())
          .as(restored.err())
          .isEqualTo(new TestShell().run("backup", "list", backup()).exitCode());
      VersionedValue lease = client.get("lease".getBytes(UTF_8));
      if (lease != null) {
        assertThat(lease.ttlMillis()).isBetween(HOURS.toMillis(9), HOURS.toMillis(10) + 60_000);
      }
      return run(node, "scan").strip().replace('\t', '=').replace('\n', ' ');
    }
  }

  private static String run(CairnNode node, String... arguments) {
    return TestNode.shell(node).run(arguments).ok();
  }

  private static void append(int shard, byte[]... operations) {
    JournalOptions options = new JournalOptions(4 << 20, 1 << 20, 0, 4 << 20, 1 << 20, 0);
    try (ReplicaLog log =
        ChronicleLog.open(newest.resolve("shards/" + shard + "/log"), options, null)) {
      log.append(
          LogRecord.of(
              LogRecord.Type.DATA,
              log.lastEpoch(),
              log.endOffset(),
              log.lastRecordCrc(),
              System.currentTimeMillis(),
              List.of(operations)));
      log.fsync();
    }
  }

  private static byte[] prepare(TransactionId id, byte[]... writes) {
    return OpenTransactions.prepare(
        id, new TransactionPart(List.of(), KeySelection.of(List.of()), List.of(writes)));
  }

  private static byte[] put(String key, String value) {
    return Operation.put(key(key), key(value), 0, 0);
  }
}
