package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.node.config.ConfigException;
import io.cairn.replication.core.AtOnce;
import io.cairn.replication.core.TestPorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Members of a cluster, started and used as a program does it. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(120)
class CairnMemberTest {
  private static final byte[] KEY = "key".getBytes(StandardCharsets.UTF_8);

  @TempDir Path directory;

  @Test
  void theStartersVariablesAreNoMistypedSettings() {
    assertThat(
            CairnMember.withoutStarter(
                Map.of("CAIRN_MEMBER_CLUSTER_MEMBERS", "", "CAIRN_NODE_ID", "1")))
        .containsOnlyKeys("CAIRN_NODE_ID");
  }

  @Test
  @Tag("cluster")
  void threeMembersAreOneClusterAndEachReadsItsOwnData() throws IOException {
    List<CairnMember> members = new ArrayList<>();
    try {
      List<Integer> ports = TestPorts.take(6);
      Path file =
          Files.writeString(
              directory.resolve("cairn.yaml"),
              String.format(
                  Locale.ROOT,
                  """
                  cluster.name: shop
                  cluster.members: 1=localhost:%d/%d,2=localhost:%d/%d,3=localhost:%d/%d
                  log.segment-size: 4MiB
                  log.max-record: 1MiB
                  limits:
                    max-value: 512KiB
                    max-unapplied: 4MiB
                  """,
                  ports.toArray()));
      for (int id = 1; id <= 3; id++) {
        members.add(
            CairnMember.builder()
                .configFile(file)
                .nodeId(id)
                .dataDir(directory.resolve("node-" + id))
                .listen("localhost:0")
                .set("log.disk-reserve", "16MiB")
                .start());
      }
      await().until(() -> leader(members.get(0)) != 0);
      members.get(0).store().put("key", "value");
      for (CairnMember member : members) {
        await()
            .atMost(20, TimeUnit.SECONDS)
            .until(() -> "value".equals(member.store().get("key", ConsistencyLevel.EVENTUAL)));
      }

      CairnMember leader = members.remove(leader(members.get(0)) - 1);
      leader.close();
      assertThat(leader(members.get(0))).as("handed over when it is closed").isNotZero();
      members.get(1).store().put("key", "newer");
      CairnMember last = members.get(0);
      CairnClient client = last.client();
      await().until(() -> text(client).equals("newer"));
      members.remove(1).close();
      assertThat(text(client)).as("read without any other node").isEqualTo("newer");
    } finally {
      AtOnce.forEach(members, CairnMember::close);
    }
  }

  private static int leader(CairnMember member) {
    var shards = member.client().describe().getShardsList();
    return shards.isEmpty() ? 0 : shards.get(0).getLeader();
  }

  private static String text(CairnClient client) {
    return Objects.requireNonNull(client.get(KEY, ConsistencyLevel.EVENTUAL)).text();
  }

  @Test
  void allWrongSettingsAreToldAtOnce() {
    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class,
            () ->
                CairnMember.builder()
                    .dataDir(directory)
                    .set("clustr.name", "shop")
                    .set("limits.max-value", "much")
                    .start());

    assertThat(refused.problems())
        .hasSize(2)
        .anySatisfy(p -> assertThat(p).contains("clustr.name; did you mean cluster.name?"))
        .anySatisfy(p -> assertThat(p).contains("limits.max-value (much", "64MiB"));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void itsThreadsHaveCairnsClassLoaderWhicheverTheCallerHas() {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    ClassLoader callers = ClassLoader.getPlatformClassLoader();
    thread.setContextClassLoader(callers);
    try (DistributedKVStore store = DistributedKVStore.open(directory)) {
      store.put("key", "value");
      assertThat(thread.getContextClassLoader()).isEqualTo(callers);
      assertThat(Thread.getAllStackTraces().keySet())
          .filteredOn(each -> each.getName().startsWith("cairn-"))
          .isNotEmpty()
          .filteredOn(
              each -> !CairnMember.class.getClassLoader().equals(each.getContextClassLoader()))
          .isEmpty();
    } finally {
      thread.setContextClassLoader(before);
    }
  }
}
