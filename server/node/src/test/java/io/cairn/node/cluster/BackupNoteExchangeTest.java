package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.LastCut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.UnfinishedRestore;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
@Tag("drawn")
@Timeout(300)
class BackupNoteExchangeTest {
  private static final BackupsRequest READ = BackupsRequest.getDefaultInstance();

  @TempDir Path directory;

  @Test
  void theNotesOutliveGrowthAndEveryNodeThatTookThem() {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      String formerId;
      try (CairnNode alone = TestNodes.start(cluster.dataDirectory(1))) {
        formerId = alone.identity().clusterId();
        ask(
            alone,
            READ.toBuilder().setBeginRestore(UnfinishedRestore.getDefaultInstance()).build());
      }
      cluster.startAll();
      cluster.awaitInSync(3);
      await()
          .until(() ->
              cluster.node(3).cluster().backupNotes().status().getUnfinishedRestoresCount() == 1);

      cluster.stop(3);
      askUntilAnswered(
          cluster.node(1), READ.toBuilder().setEndRestore(KeyRange.getDefaultInstance()).build());
      askUntilAnswered(
          cluster.node(1), READ.toBuilder().setStoredCut(LastCut.newBuilder().setCut(7)).build());
      cluster.stopAll();

      CairnNode outdated = cluster.start(3);
      assertThatThrownBy(() -> ask(outdated, READ)).hasMessageContaining("Too few nodes");
      cluster.start(2);
      BackupStatus status = askUntilAnswered(outdated, READ);
      assertThat(status.getUnfinishedRestoresList()).isEmpty();
      assertThat(status.getLastCut().getCut()).isEqualTo(7);
      assertThat(status.getFormerClusterId()).isEqualTo(formerId);
      assertThat(askUntilAnswered(cluster.startNew(4), READ).getLastCut().getCut()).isEqualTo(7);
    }
  }

  @Test
  void nodesThatCannotWriteHoldUpARestoreButNoBackup() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      for (int id = 1; id <= 3; id++) {
        Files.createDirectories(cluster.dataDirectory(id).resolve("backup-notes/obstacle"));
      }
      askUntilAnswered(cluster.node(1), READ);

      ask(cluster.node(1), READ.toBuilder().setStoredCut(LastCut.newBuilder().setCut(7)).build());

      assertThat(askUntilAnswered(cluster.node(2), READ).getLastCut().getCut()).isEqualTo(7);
      BackupsRequest restore =
          READ.toBuilder().setBeginRestore(UnfinishedRestore.getDefaultInstance()).build();
      assertThatThrownBy(() -> ask(cluster.node(1), restore)).hasMessageContaining("cannot write");
    }
  }

  @Test
  void aRevokedLeaseWritesInNoShard() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of("split-keys", "m"))) {
      askUntilAnswered(cluster.node(1), begin(1));
      await().until(() -> writes(cluster.node(2), 1, "a", "x"));

      cluster.stop(3);
      assertThat(askUntilAnswered(cluster.node(1), begin(2)).getRevocationMillis()).isPositive();

      for (List<String> keys : List.of(List.of("a"), List.of("x"), List.of("a", "x"))) {
        String[] written = keys.toArray(String[]::new);
        assertThat(writes(cluster.node(2), 1, written)).isFalse();
        await().until(() -> writes(cluster.node(2), 2, written));
      }
    }
  }

  private static BackupsRequest begin(long lease) {
    return READ.toBuilder()
        .setBeginRestore(UnfinishedRestore.getDefaultInstance())
        .setLease(lease)
        .build();
  }

  private static boolean writes(CairnNode node, long lease, String... keys) {
    TxnRequest.Builder txn = TxnRequest.newBuilder().setRestoreLease(lease);
    for (String key : keys) {
      txn.addWritesBuilder().setDelete(ByteString.copyFromUtf8(key));
    }
    ManagedChannel channel = TestNodes.channel(node);
    try {
      return await()
          .pollDelay(Duration.ZERO)
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> !KvGrpc.newBlockingStub(channel).txn(txn.build()).getNotMet(), any -> true);
    } finally {
      channel.shutdownNow();
    }
  }

  private static BackupStatus askUntilAnswered(CairnNode node, BackupsRequest request) {
    return await()
        .ignoreExceptionsMatching(thrown ->
            TestCalls.isTransient(thrown)
                || TestCalls.failedWith(thrown, Set.of(Failure.METADATA_UNAVAILABLE)))
        .until(() -> ask(node, request), any -> true);
  }

  private static BackupStatus ask(CairnNode node, BackupsRequest request) {
    ManagedChannel channel = TestNodes.channel(node);
    try {
      return ClusterGrpc.newBlockingStub(channel).backups(request).getStatus();
    } finally {
      channel.shutdownNow();
    }
  }
}
