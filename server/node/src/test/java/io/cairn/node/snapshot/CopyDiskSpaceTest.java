package io.cairn.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.MetadataFixture;
import io.cairn.replication.core.metadata.ProcessId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 3 has a store of 70 bytes, 30 free bytes, and a reserve of 10. */
class CopyDiskSpaceTest implements SnapshotFetcher.Replicas {
  private final MetadataFixture cluster = MetadataFixture.atNewestLevel();

  @TempDir Path store;
  private CopyDiskSpace room;
  private long freeBytes = 30;
  private boolean hasMoreThanTheCopy;
  private boolean isDeleted;

  @BeforeEach
  void fill() throws IOException {
    Files.write(store.resolve("1.sst"), new byte[70]);
    room = new CopyDiskSpace(0, 3, store, 10, this);
  }

  @Test
  void theStoreGoesOnlyIfTheCopyNeedsItsSpace() throws IOException {
    keepInSync(1, 2);
    make(20);
    assertRefused(101, "free space there");
    make(21);
    assertThat(isDeleted).isTrue();
    assertThat(room.problemOrNull()).isNull();
  }

  @Test
  void theStoreStaysUnlessTwoOthersAreKnownToHaveEverything() throws IOException {
    assertRefused(70, "two other replicas"); // it is in sync itself
    keepInSync(1, 2);
    cluster.restart(2); // perhaps on an old copy of its disk
    assertRefused(70, "two other replicas");

    make(30); // this one fits, if barely
    assertThat(isDeleted).isFalse();
  }

  @Test
  void theStoreStaysIfItMayHaveTheOnlyCopyOfAWrite() {
    keepInSync(1, 2);
    hasMoreThanTheCopy = true;
    assertRefused(70, "writes that the other replicas lack");

    freeBytes = 70;
    assertThat(room.isLacking()).as("once space was freed").isFalse();
  }

  @Test
  void twoHalvesThatShareTheirFilesDoNotWaitForEachOther(@TempDir Path other) throws IOException {
    Assumptions.assumeTrue(Files.getFileStore(store).supportsFileAttributeView("unix"));
    keepInSync(1, 2);
    Files.createLink(other.resolve("1.sst"), store.resolve("1.sst"));
    assertRefused(70, "free space there");

    assertThatThrownBy(() -> make(35)).as("the other half keeps the files").isNotNull();
    assertThat(isDeleted).isTrue();
    freeBytes += 70;
    make(35);
  }

  private void assertRefused(long bytes, String reason) {
    assertThatThrownBy(() -> make(bytes)).hasMessageContaining(reason);
    assertThat(room.problemOrNull()).contains(reason);
    assertThat(isDeleted).isFalse();
  }

  private void make(long bytes) throws IOException {
    room.make(bytes, ReplicaHistory.NONE, cluster.metadata);
  }

  private void keepInSync(Integer... nodeIds) {
    List<ProcessId> isr =
        Arrays.stream(nodeIds)
            .map(id -> Objects.requireNonNull(cluster.metadata.nodes().get(id)).process())
            .toList();
    cluster.apply(new AlterIsr(0, 1, cluster.shard().epoch(), cluster.shard().version(), isr));
  }

  @Override
  public void reopen(int shard, boolean received) {}

  @Override
  public boolean deleteStore(int shard, ReplicaHistory successor) {
    isDeleted = !hasMoreThanTheCopy;
    if (isDeleted && SnapshotCopy.links(store.resolve("1.sst")) == 1) {
      freeBytes += 70;
    }
    return isDeleted;
  }

  @Override
  public long toldEpoch(int shard) {
    return Long.MAX_VALUE;
  }

  @Override
  public long freeBytes() {
    return freeBytes;
  }
}
