package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataUnavailableException;
import io.cairn.replication.metadata.RatisOptions.Peer;
import io.cairn.replication.metadata.RatisOptions.Storage;
import io.cairn.replication.metadata.RatisOptions.Timing;
import io.cairn.replication.metadata.RatisOptions.Tls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Members that stop, return, join and leave. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
class RatisFaultsTest {
  private static final Duration LIMIT = RatisCluster.LIMIT;
  private static final Timing SHORT =
      new Timing(Duration.ofMillis(150), Duration.ofMillis(300), Duration.ofMillis(700));
  private static final Path CERTIFICATES = Path.of("src/test/resources/tls");
  static final Tls TLS = tls();

  @TempDir Path directory;

  @Test
  void aRestartOfAllKeepsTheMetadata() throws Exception {
    ClusterMetadata before;
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.apply(Changes.register(1, ClusterMetadata.empty()));
      before = cluster.apply(Changes.minInsyncReplicas(2));
      List.of(1, 2, 3).forEach(cluster::stop);
      cluster.startAll(3, 1, 2);
      cluster.awaitAllKnow(before);
      assertThat(cluster.apply(Changes.minInsyncReplicas(3)).version())
          .isEqualTo(before.version() + 1);
    }
  }

  @Test
  void whenTheControllerStopsAnotherTakesOverAndProposalsGoOn() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.apply(Changes.minInsyncReplicas(1));
      int first = cluster.controller();
      int proposer = first % 3 + 1;
      CompletableFuture<ChangeResult> meanwhile;
      cluster.stop(first);
      meanwhile = cluster.member(proposer).propose(Changes.minInsyncReplicas(2));
      assertThat(meanwhile.get(LIMIT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(ChangeResult.Applied.class);
      int second = cluster.controller();
      assertThat(second).isNotEqualTo(first);

      cluster.start(first);
      ClusterMetadata after = cluster.apply(Changes.minInsyncReplicas(3));
      cluster.awaitAllKnow(after);
    }
  }

  /** The quorum would otherwise keep its working controller, so only campaign() can replace it. */
  @Test
  void aMemberThatIsToldToStandsForElectionAtOnce() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      int first = cluster.controller();
      int second = first % 3 + 1;
      // An election can be lost, to a newer entry or a late vote, so it is repeated.
      await()
          .atMost(LIMIT)
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofSeconds(2))
          .until(() -> {
            cluster.member(second).campaign();
            return cluster.member(second).isController();
          });
      cluster.member(second).campaign();
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(2)));
      assertThat(cluster.controller()).isEqualTo(second);
    }
  }

  /**
   * Connections to members that were away must not wait for gRPC's growing back-off. With it, the
   * eighth attempt would come after more than half a minute.
   */
  @Test
  void oneThatWasAloneForLongAndMustLeadReachesTheNextAtOnce() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      cluster.stop(2);
      ClusterMetadata after = cluster.apply(Changes.minInsyncReplicas(2));
      cluster.awaitAllKnow(after);
      cluster.stop(3);
      breakConnections(8, cluster.peers.get(1).port());
      cluster.start(2);
      await().atMost(Duration.ofSeconds(6)).until(() -> cluster.member(1).isController());
      cluster.awaitAllKnow(after);
    }
  }

  /** Listens in place of a member, and closes each connection before it can be used. */
  private static void breakConnections(int count, int port) throws IOException {
    long end = System.nanoTime() + LIMIT.toNanos();
    try (ServerSocket absent = new ServerSocket(port, count, InetAddress.getLoopbackAddress())) {
      for (int i = 0; i < count; i++) {
        long left = Duration.ofNanos(end - System.nanoTime()).toMillis();
        absent.setSoTimeout((int) Math.max(1, left));
        absent.accept().close();
      }
    }
  }

  @Test
  void withoutAMajorityAProposalIsGivenUp() throws Exception {
    try (RatisCluster cluster =
        new RatisCluster(3, 3, directory, options -> RatisCluster.withTiming(options, SHORT))) {
      cluster.start(1);
      assertThatThrownBy(
              () -> RatisCluster.applyBy(cluster.member(1), Changes.minInsyncReplicas(1)))
          .hasCauseInstanceOf(MetadataUnavailableException.class)
          .hasMessageContaining("700 ms")
          .hasMessageContaining("may have been applied");
      assertThat(cluster.member(1).isController()).isFalse();
    }
  }

  @Test
  void oneThatWasAwayTakesASnapshot() throws Exception {
    Storage small = new Storage(20, 2_048);
    try (RatisCluster cluster =
        new RatisCluster(3, 3, directory, options -> RatisCluster.withStorage(options, small))) {
      cluster.startAll(1, 2, 3);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      cluster.stop(3);
      List<CompletableFuture<ChangeResult>> changes =
          IntStream.rangeClosed(2, 300)
              .mapToObj(i -> cluster.any().propose(Changes.minInsyncReplicas(i % 100)))
              .toList();
      ClusterMetadata last = ClusterMetadata.empty();
      for (CompletableFuture<ChangeResult> change : changes) {
        ChangeResult result = change.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        ClusterMetadata after = ((ChangeResult.Applied) result).metadata();
        last = after.version() > last.version() ? after : last;
      }
      List<ClusterMetadata> heard = new CopyOnWriteArrayList<>();
      cluster.start(3).listen(heard::add);
      cluster.awaitAllKnow(last);
      // The listener missed versions, which shows that the changes were not replayed one by one.
      assertThat(heard.size()).isLessThan(100);
      assertThat(heard).extracting(ClusterMetadata::version).isSorted().doesNotHaveDuplicates();

      ClusterMetadata after = RatisCluster.applyBy(cluster.member(3), Changes.minInsyncReplicas(7));
      cluster.awaitAllKnow(after);
      cluster.stop(3);
      assertThat(cluster.start(3).current().version()).isGreaterThan(200);
      cluster.awaitAllKnow(after);
      assertThat(cluster.member(3).stopped()).isNotDone();
    }
  }

  @Test
  void aMemberIsAddedAndCountsThen() throws Exception {
    try (RatisCluster cluster = new RatisCluster(4, 3, directory, options -> options)) {
      cluster.startAll(1, 2, 3);
      ClusterMetadata before = cluster.apply(Changes.minInsyncReplicas(1));
      RatisMetadata fourth = cluster.start(4);
      assertThat(fourth.members()).isEmpty();
      assertThat(fourth.current()).isEqualTo(ClusterMetadata.empty());

      int controller = cluster.controller();
      RatisMetadata other = cluster.member(controller % 3 + 1);
      assertThatThrownBy(() -> other.changeMembers(cluster.peers).get())
          .hasMessageContaining("node " + controller + " is its controller");
      cluster
          .member(controller)
          .changeMembers(cluster.peers)
          .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      cluster.awaitAllKnow(before);
      assertThat(fourth.members()).containsExactlyInAnyOrderElementsOf(cluster.peers);

      // A majority is now three of four, so with one member stopped the new member must take part.
      cluster.stop(controller);
      ClusterMetadata after = RatisCluster.applyBy(fourth, Changes.minInsyncReplicas(2));
      cluster.stop(4);
      cluster.start(4);
      cluster.awaitAllKnow(after);
    }
  }

  /** A wiped member no longer remembers its votes, so it must start like a new member. */
  @Test
  void aMemberWhoseDiskWasWipedIsRemovedJoinsAndIsAddedAgain() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      ClusterMetadata before = cluster.apply(Changes.minInsyncReplicas(1));
      cluster.awaitAllKnow(before);
      int controller = cluster.controller();
      int wiped = controller % 3 + 1;
      cluster.stop(wiped);
      cluster.wipe(wiped);
      List<Peer> others = cluster.peers.stream().filter(peer -> peer.nodeId() != wiped).toList();
      cluster.member(controller).changeMembers(others).get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      RatisMetadata again = cluster.join(wiped);
      assertThat(again.members()).isEmpty();
      cluster
          .member(controller)
          .changeMembers(cluster.peers)
          .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      cluster.awaitAllKnow(before);
      cluster.stop(controller);
      assertThat(RatisCluster.applyBy(again, Changes.minInsyncReplicas(2))).isNotNull();
      assertThat(again.stopped()).isNotDone();
    }
  }

  /** Under a new leader a member must start another log file, which fails on a full disk. */
  @Test
  void aMemberWhoseDiskIsFullGoesOnWhenThereIsRoomAgain() throws Exception {
    try (RatisCluster cluster = new RatisCluster(3, 3, directory, options -> options)) {
      AtomicInteger looks = new AtomicInteger();
      AtomicBoolean isFull = new AtomicBoolean(true);
      cluster.startAll(1, 2);
      RatisMetadata full =
          cluster.startOnDisk(3, () -> looks.incrementAndGet() > 0 && isFull.get());
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      List<Path> obstacles = new ArrayList<>();
      for (int index = 1; index < 100; index++) {
        Path file = cluster.log(3).resolve("log_inprogress_" + index);
        if (!Files.exists(file)) {
          obstacles.add(Files.createDirectory(file));
        }
      }
      // The old leader, whichever member it was, no longer leads. The next leader starts a new log
      // file.
      cluster.stop(1);
      cluster.stop(2);
      await().atMost(LIMIT).until(() -> full.controllerOrNone() == 0);
      cluster.startAll(1, 2);
      await().atMost(LIMIT).until(() -> looks.get() > 2);
      await().atMost(LIMIT).until(() -> threadsOf(3).isEmpty());
      ClusterMetadata meanwhile =
          RatisCluster.applyBy(cluster.member(1), Changes.minInsyncReplicas(2));
      for (Path obstacle : obstacles) {
        Files.delete(obstacle);
      }
      isFull.set(false);
      cluster.awaitAllKnow(meanwhile);
      assertThat(full.stopped()).isNotDone();
      cluster.stop(2);
      ClusterMetadata after = RatisCluster.applyBy(full, Changes.minInsyncReplicas(3));
      cluster.awaitAllKnow(after);
    }
  }

  /** Returns the threads of Ratis that are named after the member. */
  private static List<String> threadsOf(int nodeId) {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith(nodeId + "@"))
        .toList();
  }

  /**
   * Ratis leaves an empty raft-meta file if the disk is full while it votes. Earlier releases kept
   * no copy.
   */
  @Test
  void aMemberWhoseVoteIsLostDoesNotBeginAndCanJoinAnew() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      ClusterMetadata before = cluster.apply(Changes.minInsyncReplicas(1));
      cluster.awaitAllKnow(before);
      int controller = cluster.controller();
      int lost = controller % 3 + 1;
      cluster.stop(lost);
      Files.write(cluster.log(lost).resolve("raft-meta"), new byte[0]);
      Files.delete(cluster.options(lost).directory().resolve(RaftHardState.MARK));
      AtomicBoolean forgotten = new AtomicBoolean();
      RatisMetadata again = cluster.waiting(lost);
      again.whenDamaged(damage -> forgotten.set(true));
      again.begin();
      assertThat(forgotten).isTrue();
      assertThat(again.members()).isEmpty();

      RatisMetadata leader = cluster.member(controller);
      leader
          .changeMembers(cluster.peers.stream().filter(peer -> peer.nodeId() != lost).toList())
          .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      again.discard();
      again.join();
      leader.changeMembers(cluster.peers).get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      cluster.awaitAllKnow(before);
    }
  }

  /** The member needs free disk space to record that it joins again. */
  @Test
  void aLostVoteIsToldWhenTheDiskHasRoomAgain() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      cluster.stop(3);
      Files.write(cluster.log(3).resolve("raft-meta"), new byte[0]);
      Files.delete(cluster.options(3).directory().resolve(RaftHardState.MARK));
      AtomicInteger looks = new AtomicInteger();
      AtomicBoolean full = new AtomicBoolean(true);
      AtomicBoolean forgotten = new AtomicBoolean();
      try (RatisMetadata again =
          new RatisMetadata(
              cluster.options(3), cause -> looks.incrementAndGet() > 0 && full.get())) {
        again.whenDamaged(damage -> forgotten.set(true));
        again.begin();
        await().atMost(LIMIT).until(() -> looks.get() > 1);
        assertThat(forgotten).isFalse();
        full.set(false);
        await().atMost(LIMIT).untilTrue(forgotten);
        assertThat(again.stopped()).isNotDone();
      }
    }
  }

  @Test
  void oneThatWaitsTakesNoPartUntilItBegins() throws Exception {
    try (RatisCluster cluster = new RatisCluster(1, 1, directory, options -> options);
        RatisMetadata waiting = RatisMetadata.waiting(cluster.options(1), () -> false)) {
      assertThat(waiting.current()).isEqualTo(ClusterMetadata.empty());
      assertThat(waiting.members()).isEmpty();
      assertThat(waiting.isController()).isFalse();
      CompletableFuture<ChangeResult> early = waiting.propose(Changes.minInsyncReplicas(1));
      waiting.begin();
      assertThat(early.get(LIMIT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(ChangeResult.Applied.class);
    }
  }

  @Test
  void aMemberIsRemovedAndSaysSo() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.apply(Changes.minInsyncReplicas(1));
      int controller = cluster.controller();
      int removed = controller % 3 + 1;
      RatisMetadata member = cluster.member(removed);
      cluster
          .member(controller)
          .changeMembers(cluster.peers.stream().filter(peer -> peer.nodeId() != removed).toList())
          .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      assertThat(cluster.member(controller).members()).hasSize(2);
      assertThat(RatisCluster.applyBy(cluster.member(controller), Changes.minInsyncReplicas(2)))
          .isNotNull();
      await().atMost(LIMIT).until(() -> member.stopped().isCompletedExceptionally());
    }
  }

  private static Tls tls() {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      CertificateFactory reader = CertificateFactory.getInstance("X.509");
      store.setCertificateEntry(
          "ca", reader.generateCertificate(new ByteArrayInputStream(der("ca.pem"))));
      store.setKeyEntry(
          "member",
          KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(der("member.key"))),
          new char[0],
          new Certificate[] {
            reader.generateCertificate(new ByteArrayInputStream(der("member.pem")))
          });
      KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
      keys.init(store, new char[0]);
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(store);
      return new Tls(keys.getKeyManagers()[0], trust.getTrustManagers()[0]);
    } catch (IOException | GeneralSecurityException unusable) {
      throw new IllegalStateException(unusable);
    }
  }

  private static byte[] der(String file) throws IOException {
    String pem = Files.readString(CERTIFICATES.resolve(file));
    return Base64.getMimeDecoder().decode(pem.replaceAll("-----.*", ""));
  }

  @Test
  void membersWithTlsKnowEachOther() throws Exception {
    try (RatisCluster cluster =
        new RatisCluster(3, 3, directory, options -> options.withTls(TLS))) {
      cluster.startAll(1, 2, 3);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      RatisMetadata follower = cluster.member(cluster.controller() % 3 + 1);
      cluster.awaitAllKnow(RatisCluster.applyBy(follower, Changes.minInsyncReplicas(2)));
    }
  }

  @Test
  void oneWithoutACertificateIsNotAMember() throws Exception {
    try (RatisCluster cluster =
        new RatisCluster(
            2,
            2,
            directory,
            options ->
                options.self().nodeId() == 1
                    ? RatisCluster.withTiming(options.withTls(TLS), SHORT)
                    : RatisCluster.withTiming(options, SHORT))) {
      cluster.startAll(1, 2);
      for (RatisMetadata member : cluster.members()) {
        assertThatThrownBy(() -> RatisCluster.applyBy(member, Changes.minInsyncReplicas(1)))
            .hasCauseInstanceOf(MetadataUnavailableException.class);
      }
    }
  }

  @Test
  void aPortThatIsTakenIsASentenceAndNotTheEndOfTheProcess() throws Exception {
    try (RatisCluster cluster = new RatisCluster(1, 1, directory, options -> options);
        ServerSocket taken =
            new ServerSocket(cluster.peers.get(0).port(), 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> cluster.start(1))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("cannot listen on 127.0.0.1:" + taken.getLocalPort());
    }
  }

  @Test
  void aMemberThatRatisHasStoppedFreesItsFolderWhenClosed() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      int controller = cluster.controller();
      int failing = controller % 3 + 1;
      Path note = cluster.options(failing).directory().resolve(RaftHardState.MEMBERS + ".tmp");
      Files.createDirectories(note.resolve("obstacle"));
      cluster.stop(controller); // the next one writes the members again
      await().atMost(LIMIT).until(cluster.member(failing).stopped()::isDone);
      cluster.stop(failing);

      Files.move(note, directory.resolve("removed"));
      cluster.start(failing);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(2)));
    }
  }

  @Test
  void aDirectoryIsUsedByOneMember() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      int controller = cluster.controller();
      assertThatThrownBy(() -> cluster.start(controller))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("cannot be started in " + directory)
          .hasMessageContaining("it is in use");
    }
  }
}
