package io.cairn.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.ObservedTarget;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.StoredCut;
import io.cairn.backup.files.Target;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.releases.Recording;
import io.cairn.replication.core.AtOnce;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.TestPorts;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.UnfinishedRestore;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code follow}, step by step, while its node and its files change. */
@Timeout(120)
class ContinuousBackupTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @TempDir Path folder;
  private final List<String> said = new CopyOnWriteArrayList<>();
  private volatile CountDownLatch slowAudit = new CountDownLatch(0);
  private long skippedNanos;
  private int port;
  private CairnNode node;
  private CairnClient client;
  private CutCoordinator cutCoordinator;
  private Target target;
  private BackupDirectory directory;
  private ContinuousBackup follow;

  @BeforeEach
  void start() throws IOException {
    node = TestNodes.start(folder.resolve("data"));
    port = node.ports().client();
    put("a");
    cutCoordinator =
        new CutCoordinator(address ->
            address.isEmpty()
                ? TestNodes.channel(node)
                : ManagedChannelBuilder.forTarget(address).usePlaintext().build());
    Thread test = Thread.currentThread();
    target =
        new ObservedTarget(
            new DirectoryTarget(folder.resolve("backups")),
            bytes -> {
              if (!Thread.currentThread().equals(test)) {
                Uninterruptibles.awaitUninterruptibly(slowAudit);
              }
            });
    BackupClock clock =
        new BackupClock() {
          @Override
          public Instant instant() {
            return Instant.now();
          }

          @Override
          public long nanos() {
            return System.nanoTime() + skippedNanos;
          }

          @Override
          public void await(CountDownLatch end, Duration time) throws InterruptedException {
            if (slowAudit.getCount() == 0) {
              end.await();
            }
          }

          @Override
          public void sleep(Duration time) {
            skippedNanos += time.toNanos();
          }
        };
    directory = new BackupDirectory(target, clock, said::add);
    followWith(CairnClient.builder().deadline(MINUTE));
  }

  private void followWith(CairnClientBuilder options) {
    client = options.endpoints("127.0.0.1:" + port).build();
    follow =
        new ContinuousBackup(
            directory,
            client,
            cutCoordinator,
            new ContinuousBackup.Schedule(MINUTE, Duration.ofDays(1), Duration.ofMillis(1)));
  }

  private void followInsteadWith(CairnClientBuilder options) {
    follow.close();
    client.close();
    followWith(options);
  }

  @AfterEach
  void stop() {
    slowAudit.countDown();
    follow.close();
    cutCoordinator.close();
    client.close();
    node.close();
  }

  private long put(String key) {
    try (CairnClient writer = Recording.client(node)) {
      return writer.put(key.getBytes(UTF_8), new byte[1]);
    }
  }

  private void startOn(String data) {
    node = TestNodes.start(folder.resolve(data), Map.of("listen", "127.0.0.1:" + port));
  }

  private Run nextCut() throws Exception {
    said.clear();
    skippedNanos += MINUTE.toNanos();
    while (said.stream().noneMatch(line -> line.startsWith("Cut "))) {
      follow.step();
    }
    return directory.catalog().cuts().reversed().get(0).run();
  }

  @Test
  void anEmptyReplacementEndsItAndNothingChanges() throws Exception {
    nextCut();
    Map<String, Long> before = target.list();
    node.close();
    startOn("empty");

    assertThatThrownBy(this::nextCut).hasMessageContaining("another cluster");
    assertThat(target.list()).isEqualTo(before);
  }

  @Test
  void itWaitsAtItsStartAndKeepsWhatAnOldCopyOfTheNodeLacks() throws Exception {
    // A closed port uses up the attempts at once, and a running node has all the time it needs.
    followInsteadWith(CairnClient.builder().deadline(MINUTE).requestTimeout(MINUTE).maxAttempts(2));
    directory.keepAtLeast(1);
    node.close();
    Path data = folder.resolve("data");
    TestFolders.copy(data, folder.resolve("copy"));
    follow.step();
    assertThat(said).anyMatch(line -> line.startsWith("Waiting for the cluster"));
    startOn("data");
    List.of("b", "c", "d").forEach(this::put);
    String good = nextCut().name();
    node.close();
    startOn("copy");

    String next = nextCut().name();
    assertThat(directory.runs()).extracting(Run::name).containsExactly(good, next);
    assertThat(said).anyMatch(line -> line.contains("old copy"));
  }

  @Test
  @Tag("cluster")
  @Tag("drawn")
  void itContinuesWhenTheNodeGrowsIntoACluster() throws Exception {
    // Calls must time out while there is no quorum. Any other timeout only costs another step.
    followInsteadWith(CairnClient.builder().deadline(Duration.ofSeconds(1)));
    String alone = nextCut().name();
    node.close();
    String members = threeMembers();
    node = startMember(1, "data", port, members);
    skippedNanos += MINUTE.toNanos();
    while (said.stream().noneMatch(line -> line.startsWith("Waiting"))) {
      follow.step();
    }

    CairnNode second = startMember(2, "second", 0, members);
    CairnNode third = startMember(3, "third", 0, members);
    try {
      assertThat(nextCut().name()).isNotEqualTo(alone);
    } finally {
      AtOnce.forEach(List.of(node, second, third), CairnNode::close);
    }
  }

  private static String threeMembers() {
    return String.format(
        "1=127.0.0.1:%s/%s,2=127.0.0.1:%s/%s,3=127.0.0.1:%s/%s", TestPorts.take(6).toArray());
  }

  private CairnNode startMember(int id, String data, int clientPort, String members) {
    return TestNodes.start(
        folder.resolve(data),
        Map.of(
            "node-id",
            Integer.toString(id),
            "listen",
            "127.0.0.1:" + clientPort,
            "cluster.name",
            "shop",
            "cluster.members",
            members));
  }

  @Test
  void aRunThatRotsOrVanishesGetsNoFurtherCut() throws Exception {
    Run rotten = nextCut();
    Path part = Path.of(target.place(Run.partName(rotten.name(), 1)));
    byte[] bytes = Files.readAllBytes(part);
    bytes[bytes.length / 2] ^= 1;
    Files.write(part, bytes);
    Run second = nextCut();
    assertThat(second.name()).isNotEqualTo(rotten.name());

    Files.move(folder.resolve("backups"), folder.resolve("unmounted"));
    assertThat(nextCut().name()).isNotEqualTo(second.name());
    assertThat(said).anyMatch(line -> line.contains("still mounted"));
    assertThat(directory.problems(directory.runs(), true)).isEmpty();
    assertThat(directory.catalog().highestNumber()).isEqualTo(3);
  }

  @Test
  void cutsGoOnWhileRunsAreReadBeforeADeletion() throws Exception {
    directory.keepAtLeast(1);
    new SingleBackup(directory, client, cutCoordinator).run(MINUTE, null, stored -> {});
    slowAudit = new CountDownLatch(1);

    nextCut();
    Run current = nextCut();
    assertThat(directory.runs()).hasSize(2);

    slowAudit.countDown();
    while (said.stream().noneMatch(line -> line.startsWith("Deleted"))) {
      follow.step();
    }
    assertThat(directory.runs()).extracting(Run::name).containsExactly(current.name());
  }

  @Test
  void aContinuedRunGetsCutsUntilItsVerificationFindsDamage() throws Exception {
    nextCut();
    String run = nextCut().name();
    follow.close();
    String firstCut =
        target.list().keySet().stream()
            .filter(file -> file.endsWith(".cut"))
            .sorted()
            .findFirst()
            .orElseThrow();
    Files.write(Path.of(target.place(firstCut)), new byte[0]);
    slowAudit = new CountDownLatch(1);

    assertThat(nextCut().name()).isEqualTo(run);

    slowAudit.countDown();
    while (said.stream().noneMatch(line -> line.contains(firstCut + " is truncated"))) {
      follow.step();
    }
    assertThat(nextCut().name()).isNotEqualTo(run);
  }

  @Test
  void cutsAreReportedAndTheLastHasAllWritesAndKnowsOfARestore() throws Exception {
    try (CairnClient patient = Recording.client(node)) {
      follow =
          new ContinuousBackup(
              directory,
              patient,
              cutCoordinator,
              new ContinuousBackup.Schedule(MINUTE, Duration.ofDays(1), null));
      String run = nextCut().name();
      UnfinishedRestore.Builder restore = UnfinishedRestore.newBuilder().setRun(run);
      assertThat(
              patient
                  .backups(BackupsRequest.newBuilder().setBeginRestore(restore).build())
                  .getLastCut()
                  .getRun())
          .isEqualTo(run);
      long version = put("b");

      assertThat(follow.finish()).isTrue();
      StoredCut last = directory.catalog().newest().orElseThrow();
      assertThat(last.gaps()).extracting(Gap::kind).containsExactly(Gap.Kind.RESTORING);
      assertThat(last.bounds().spans()).allMatch(span -> span.bound().offset() > version);
    }
  }
}
