package io.cairn.node.snapshot;

import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.History;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Writes the parts of a snapshot to disk as they arrive in one call. */
final class SnapshotWriter {
  private final ReceivedSnapshot snapshot;
  private boolean whole;

  SnapshotWriter(ReceivedSnapshot snapshot) {
    this.snapshot = snapshot;
  }

  /**
   * Writes the next part.
   *
   * @throws IOException if it is damaged, does not continue the snapshot, or cannot be written
   */
  void write(SnapshotPart part) throws IOException {
    switch (part.getPartCase()) {
      case HEADER -> {
        SnapshotHeader header = part.getHeader();
        snapshot.begin(
            header.getSnapshotId(),
            new ReceivedSnapshot.Position(
                header.getAppliedOffset(), header.getPreviousCrc(), header.getPreviousEpoch()),
            header.getReusedFilesList());
      }
      case CHUNK ->
          snapshot.write(
              part.getChunk().getFile(),
              part.getChunk().getFileOffset(),
              part.getChunk().getData().asReadOnlyByteBuffer(),
              part.getChunk().getCrc());
      case END -> {
        snapshot.complete(part.getEnd().getFiles());
        whole = true;
      }
      case PART_NOT_SET -> {
        if (part.getSerializedSize() > 0) { // an empty part only says that the source is at work
          throw new IOException("an unknown part came");
        }
      }
    }
  }

  static History historyOf(SnapshotHeader header, @Nullable ShardMetadata agreed) {
    return History.of(
            header.getHistoryList().stream()
                .map(start -> new ReplicaLog.EpochStart(start.getEpoch(), start.getStartOffset()))
                .toList(),
            header.getPreviousEpoch(),
            header.getAppliedOffset())
        .with(header.getEpochStartCrcsMap(), agreed == null ? 0 : agreed.forcedEpoch());
  }

  /**
   * Called when the call has ended.
   *
   * @throws IOException if the snapshot is not complete
   */
  void finish() throws IOException {
    if (!whole) {
      throw new IOException("the end is missing");
    }
  }
}
