package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.node.TestNodes;
import io.cairn.node.cluster.TestCluster;
import io.cairn.replication.core.TestPorts;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code cairn cluster} on three durable nodes in this process, and a fourth that joins. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class ClusterCommandsTest {

  @TempDir static Path directory;
  @AutoClose private static TestCluster members;

  @BeforeAll
  static void startNodes() throws IOException {
    members = TestCluster.started(directory, 3, Map.of("split-keys", "m"));
    await().until(() -> run("status").exitCode() == ExitCode.OK);
    // Set before node 4 starts, which would otherwise be given replicas at once.
    assertThat(ok("set", "placement-hold", "on")).contains("move only by command");
    members.startNew(4);
    await().atMost(Duration.ofSeconds(30)).until(() -> run("status").out().contains("\n  4 "));
  }

  private static TestShell shell() {
    return TestNode.shell(members.node(1));
  }

  /** Runs {@code cairn cluster} with these arguments. */
  private static Result run(String... args) {
    String[] all = new String[args.length + 1];
    all[0] = "cluster";
    System.arraycopy(args, 0, all, 1, args.length);
    return shell().run(all);
  }

  private static String ok(String... args) {
    return run(args).ok();
  }

  private static void awaitHealthy() {
    await().atMost(Duration.ofSeconds(30)).until(() -> run("status").exitCode() == ExitCode.OK);
  }

  private static JsonObject shard(int number) {
    return JsonParser.parseString(run("status", "--json").out())
        .getAsJsonObject()
        .getAsJsonObject("agreed")
        .getAsJsonArray("shards")
        .get(number)
        .getAsJsonObject();
  }

  private static int leader(int shard) {
    return shard(shard).get("leader").getAsInt();
  }

  @Test
  void statusShowsNodesShardsAndFollowers() {
    awaitHealthy();
    String status = ok("status");

    assertThat(status).contains("A STRONG write needs a majority", "All is well.");
    assertThat(status.lines().filter(line -> line.contains("alive, serving"))).hasSize(4);
    assertThat(status.lines().filter(line -> line.contains(", controller"))).hasSize(1);
    assertThat(status).containsPattern("0 +the first +\\d").containsPattern("1 +m +\\d");
    assertThat(status).containsPattern("follower +of shard +in sync +connected +behind its leader");
    assertThat(status).containsPattern("round trip +to node 1 +to node 2");
    assertThat(ok("status")).startsWith("All is well.\n");
    assertThat(ok("status", "-o", "json")).contains("\"verdict\":\"WELL\"", "\"problems\":[]");

    String one = shell().run("status").out();
    assertThat(one).containsPattern("shard +role +leader +in sync +epoch");
    assertThat(one).containsAnyOf("LEADER", "FOLLOWER");
  }

  @Test
  void verifyReportsDamagedMetadataWhichThenHeals() throws IOException {
    awaitHealthy();
    Path file = Files.writeString(members.node(1).dataDirectory().resolve("newest-starts"), "rot");
    Result damaged = run("verify");
    assertThat(damaged.out()).contains("node 1 is DAMAGED", file.toString());
    assertThat(damaged.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(ok("verify")).contains("Metadata: sound on nodes 1");
  }

  @Test
  void verifyComparesTheReplicasOfABusyShardAndNamesTheOddOne() {
    awaitHealthy();
    AtomicBoolean isBusy = new AtomicBoolean(true);
    CompletableFuture<Void> load =
        CompletableFuture.runAsync(() -> {
          try (CairnClient client =
              TestNodes.clientOf(members.node(1)).deadline(Duration.ofSeconds(60)).build()) {
            for (int i = 0; isBusy.get(); i++) {
              client.put(new byte[] {'b', (byte) i}, new byte[] {1});
            }
          }
        });
    try {
      assertThat(ok("verify"))
          .contains("Shard 0: ", "Shard 1: ", "All replicas are sound and equal.");
    } finally {
      isBusy.set(false);
      load.join();
    }

    int odd = shard(1).getAsJsonArray("replicas").get(0).getAsInt();
    KeyValueStore store =
        members.node(odd).shards().stream()
            .filter(one -> one.number() == 1)
            .findAny()
            .orElseThrow()
            .store();
    byte[] key = {'z', 'z'};
    try (StoreBatch batch = store.newBatch()) {
      batch.put(key, 0, key.length, 0, key.length, 1, 1, 0);
      store.apply(batch, store.appliedOffset());
    }
    Result differing = run("verify", "--shards", "1");
    assertThat(differing.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(differing.out()).contains("DIFFER", "`cairn cluster remove " + odd + " --shards 1`");
    assertThat(shell().run("delete", "zz").exitCode()).isZero();
  }

  @Test
  void aNodeIsAddedAndRemovedWhileOthersServe() {
    awaitHealthy();
    assertThat(shell().run("put", "greeting", "hello").exitCode()).isZero();

    assertThat(ok("add", "4"))
        .containsPattern("Shard 0: nodes .*4.* hold it instead of ")
        .containsPattern("Shard 1: nodes .*4.* hold it instead of ");
    assertThat(shard(0).getAsJsonArray("replicas").toString()).contains("4");
    assertThat(
            TestNode.shell(members.node(4))
                .run("get", "--consistency", "eventual", "greeting")
                .out())
        .isEqualTo("hello\n");
    assertThat(ok("add", "4")).contains("nothing to do");

    assertThat(ok("remove", "4")).contains("hold it instead of");
    assertThat(shard(0).getAsJsonArray("replicas").toString()).doesNotContain("4");
    assertThat(ok("remove", "4")).contains("nothing to do");
  }

  @Test
  void aNodeTakesThePlaceOfAnother() {
    awaitHealthy();
    assertThat(ok("replace", "3", "4", "--shards", "1"))
        .containsPattern("Shard 1: nodes .*4.* hold it instead of .*3")
        .doesNotContain("Shard 0");
    assertThat(shard(1).getAsJsonArray("replicas").toString()).contains("4").doesNotContain("3");
    assertThat(ok("add", "3", "--replacing", "4")).contains("Shard 1");
    assertThat(shard(1).getAsJsonArray("replicas").toString()).contains("3").doesNotContain("4");
  }

  @Test
  void leadershipGoesWhereItIsWanted() {
    awaitHealthy();
    ok("transfer", "--to", "2");
    assertThat(leader(0)).isEqualTo(2);
    assertThat(leader(1)).isEqualTo(2);
    assertThat(ok("transfer", "--to", "2")).contains("nothing to do");
    awaitHealthy();

    assertThat(ok("balance")).contains("instead of node 2");
    assertThat(leader(0)).isNotEqualTo(leader(1));
    assertThat(ok("balance")).contains("nothing to do");
    ok("transfer", "--to", "2");
    awaitHealthy();

    ok("transfer", "--from", "2");
    assertThat(leader(0)).isNotEqualTo(2);

    assertThat(run("transfer").exitCode()).isEqualTo(ExitCode.USAGE);
    Result outside = run("transfer", "--to", "4", "--shards", "0");
    assertThat(outside.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(outside.err()).contains("node 4").doesNotContain("\tat ");
  }

  @Test
  void aNodeIsDrained() {
    awaitHealthy();
    assertThat(ok("drain", "2"))
        .contains("Node 2 is being drained.", "Node 2 holds no shard.")
        .containsPattern("Shard 0: nodes .*4.* hold it instead of .*2");
    assertThat(ok("status")).contains(", draining");
    assertThat(ok("drain", "2")).isEqualTo("Node 2 holds no shard.\n");
    Result full = run("drain", "3");
    assertThat(full.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(full.err()).contains("cannot leave node 3", "node 2 is leaving", "add a node");
    ok("drain", "3", "--cancel");
    assertThat(ok("drain", "2", "--cancel")).contains("Node 2 may hold shards again.");
    ok("replace", "4", "2");
  }

  @Test
  void howManyMustBeInSync() {
    assertThat(ok("set", "min-insync-replicas", "1")).contains("A STRONG write needs 1 of");
    assertThat(ok("status")).contains("A STRONG write needs 1 of");
    assertThat(ok("set", "min-insync-replicas", "0")).contains("needs a majority of");
    assertThat(ok("set", "min-insync-replicas", "0")).contains("nothing to do");
  }

  @Test
  void leadersReadByALease() {
    assertThat(ok("set", "read-lease", "200ms")).contains("by a lease of 200 ms");
    assertThat(ok("status")).contains("by a lease of 200 ms");
    assertThat(ok("set", "read-lease", "200ms")).contains("nothing to do");
    assertThat(ok("set", "read-lease", "0")).contains("Every STRONG read asks");
    assertThat(run("set", "read-lease", "11s").err()).contains("is more than 10s");
    assertThat(run("set", "read-lease", "soon").err()).contains("is not a duration like 500ms");
    assertThat(run("set", "read-lease").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run("set", "read-leash", "1s").err())
        .contains("no setting read-leash, only min-insync-replicas, read-lease, upgrade-hold,");
    assertThat(ok("set")).contains("read-lease", "Every STRONG read asks");
  }

  @Test
  void theFormerCommandsAreUnknown() {
    assertThat(List.of(run("set-min-insync", "1"), run("set-read-lease", "0"), run("describe")))
        .allSatisfy(refused -> assertThat(refused.exitCode()).isEqualTo(ExitCode.USAGE));
  }

  @Test
  void anUpgradeIsShownAndHeld() {
    assertThat(ok("upgrade"))
        .contains("1 to 4", "The cluster is at feature level 4. No upgrade is under way.");
    assertThat(ok("upgrade", "finish")).contains("nothing to do");
    assertThat(ok("upgrade", "hold")).contains("rises only by command");
    assertThat(ok("set", "upgrade-hold", "off")).contains("rises automatically");
    assertThat(run("upgrade", "now").exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void aNodeThatIsGoneIsForgotten() {
    List<Integer> ports = TestPorts.take(2);
    members.start(
        5,
        Map.of("listen", "127.0.0.1:" + ports.get(0), "peer-listen", "127.0.0.1:" + ports.get(1)));
    await().atMost(Duration.ofSeconds(30)).until(() -> run("status").out().contains("\n  5 "));
    awaitHealthy();
    Result running = run("forget", "5");
    assertThat(running.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(running.err()).contains("node 5 is running");
    members.stop(5);
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> run("status").out().contains("Node 5 is not alive."));
    assertThat(run("status").exitCode()).isEqualTo(ExitCode.UNHEALTHY);

    assertThat(ok("forget", "5")).contains("Node 5 is forgotten.");
    awaitHealthy();
  }

  @Test
  void whatCannotBeIsASentence() {
    assertThat(run("add", "9").err()).contains("has no node 9, only 1, 2, 3, 4");
    assertThat(run("add", "4", "--shards", "7").err()).contains("no shard 7, only 0, 1");
    assertThat(run("replace", "9", "4").err()).contains("has no node 9");
    assertThat(run("replace", "1", "2").err()).contains("node 2 is a replica already");
    assertThat(run("transfer", "--to", "4").err()).contains("node 4 is no replica");
    assertThat(ok("cancel-add")).contains("nothing to do");
    assertThat(run("force-leader", "--shard", "0", "3").exitCode()).isEqualTo(ExitCode.USAGE);
    Result needless = run("force-leader", "--shard", "0", "--accept-data-loss", "3");
    assertThat(needless.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run().exitCode()).isEqualTo(ExitCode.USAGE);
  }
}
