package io.cairn.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.backup.Times;
import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.TestRuns;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Txn;
import io.cairn.node.CairnNode;
import io.cairn.test.CairnCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backup and restore with three nodes. The reliability run does the same under more faults. */
@Tag("cluster")
class BackupClusterTest {

  /** A cut, and the transfers that were confirmed before it began. */
  private record Moment(CutFile cut, long transfers) {}

  /** A failover may end a write in these ways too, besides those that allow a retry. */
  private static final Set<Failure> UNCERTAIN =
      Set.of(Failure.BELOW_LEVEL, Failure.OUTSIDE_RETRY_WINDOW);

  @TempDir Path folder;
  private final AtomicBoolean stops = new AtomicBoolean();
  private final AtomicLong confirmed = new AtomicLong();

  @Test
  void cutsHaveWholeTransfersThroughASplitAndAKill() throws Exception {
    Path backups = folder.resolve("backups");
    try (CairnCluster cluster = CairnCluster.start(3)) {
      TestShell shell = new TestShell(Map.of("CAIRN_ENDPOINTS", cluster.endpoints()));
      CairnClient client = cluster.client();
      restoreTwoShards(shell);
      assertThat(client.describe().getShardsCount()).as("all nodes hold everything").isEqualTo(1);
      split(shell, client, "m", 2);
      FutureTask<?> transfers = new FutureTask<>(() -> transfer(client), true);
      new Thread(transfers, "transfers").start();
      List<Moment> moments = new ArrayList<>();
      try (FollowThread follow = new FollowThread(shell, backups)) {
        moments.add(await(follow));
        split(shell, client, "f", 3);
        moments.add(await(follow));
        cluster.leader().kill();
        moments.add(await(follow));
      } finally {
        stops.set(true);
        transfers.get();
      }

      try (CairnNode single = TestNode.start(folder.resolve("single"))) {
        for (Moment moment : moments) {
          assertRestores(TestNode.shell(single), backups, moment);
        }
      }
      assertRestores(shell, backups, moments.get(1));
    }
  }

  @Test
  @Tag("soak")
  void aClusterThatCanSpreadItsShardsIsSplitAsTheBackupWas() throws Exception {
    try (CairnCluster cluster = CairnCluster.start(3)) {
      TestShell shell = new TestShell(Map.of("CAIRN_ENDPOINTS", cluster.endpoints()));
      CairnClient client = cluster.client();
      shell.run("cluster", "set", "replication-factor", "2").ok();
      Awaitility.await().until(() -> client.describe().getShards(0).getReplicasCount() == 2);
      restoreTwoShards(shell);
      Awaitility.await("the split at the ranges of that cut")
          .atMost(Duration.ofMinutes(2))
          .ignoreExceptionsInstanceOf(CairnException.class)
          .until(() -> client.describe().getShardsCount() == 2);
    }
  }

  private void restoreTwoShards(TestShell shell) throws Exception {
    Path first = folder.resolve("first");
    TestRuns.cut(RunWriter.begin(new DirectoryTarget(first), 0), 1, 1, 1);
    shell.run("restore", first.toString(), "--lower-versions").ok();
  }

  /** A shard refuses a split while its leader or a replica moves. */
  private static void split(TestShell shell, CairnClient client, String key, int shards) {
    Awaitility.await("the split at " + key)
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(() -> {
          TestShell.Result split = shell.run("cluster", "split", key, "--timeout=1m");
          assertThat(client.describe().getShardsCount()).as(split.err()).isEqualTo(shards);
        });
  }

  private void transfer(CairnClient client) {
    Random random = new Random(1);
    while (!stops.get()) {
      String from = String.valueOf((char) ('a' + random.nextInt(12)));
      String to = String.valueOf((char) ('n' + random.nextInt(12)));
      try {
        client.txn(new Txn().increment(from, -1).increment(to, 1));
        confirmed.incrementAndGet();
      } catch (CairnException failover) {
        // It may be in a cut or not, but not in part.
        if (!failover.reason().isRetryable() && !UNCERTAIN.contains(failover.reason())) {
          throw failover;
        }
      }
    }
  }

  private Moment await(FollowThread follow) throws Exception {
    long before = confirmed.get();
    Awaitility.await("further transfers")
        .atMost(Duration.ofMinutes(2))
        .until(() -> confirmed.get() >= before + 10);
    long transfers = confirmed.get();
    return new Moment(follow.awaitCut(), transfers);
  }

  private static void assertRestores(TestShell shell, Path backups, Moment moment) {
    String time = Times.text(moment.cut.timeMillis());
    shell
        .run("restore", backups.toString(), "--to-time", time, "--replace", "--lower-versions")
        .ok();
    long[] balances =
        shell
            .run("scan", "--timeout=1m")
            .ok()
            .lines()
            .mapToLong(row -> Long.parseLong(row.substring(2)))
            .toArray();
    assertThat(Arrays.stream(balances).sum()).isZero();
    assertThat(Arrays.stream(balances).filter(balance -> balance > 0).sum())
        .isGreaterThanOrEqualTo(moment.transfers);
  }
}
