package io.cairn.node.snapshot;

import io.cairn.node.data.History;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.log.ReplicaLog;
import java.io.IOException;

/** Writes the parts of a snapshot to disk as they arrive in one call. */
final class SnapshotWriter {
  private final ReceivedSnapshot snapshot;
  private final long leastEpoch;
  private boolean writtenAny;
  private boolean whole;

  /**
   * @param leastEpoch a copy whose last record is older is refused
   */
  SnapshotWriter(ReceivedSnapshot snapshot, long leastEpoch) {
    this.leastEpoch = leastEpoch;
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
        if (header.getPreviousEpoch() < leastEpoch) {
          throw new IOException("the copy is older than epoch " + leastEpoch);
        }
        snapshot.begin(
            header.getSnapshotId(),
            new ReceivedSnapshot.Position(
                header.getAppliedOffset(), header.getPreviousCrc(), header.getPreviousEpoch()),
            header.getReusedFilesList());
        snapshot.describe(historyOf(header), leastEpoch > 0);
      }
      case CHUNK -> {
        snapshot.write(
            part.getChunk().getFile(),
            part.getChunk().getFileOffset(),
            part.getChunk().getData().asReadOnlyByteBuffer(),
            part.getChunk().getCrc());
        writtenAny = true;
      }
      case END -> {
        snapshot.complete(part.getEnd().getFiles());
        whole = true;
      }
      case PART_NOT_SET -> throw new IOException("an unknown part came");
    }
  }

  static History historyOf(SnapshotHeader header) {
    return History.of(
            header.getHistoryList().stream()
                .map(start -> new ReplicaLog.EpochStart(start.getEpoch(), start.getStartOffset()))
                .toList(),
            header.getPreviousEpoch(),
            header.getAppliedOffset())
        .withStartCrcs(header.getEpochStartCrcsMap());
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

  /** True if any file data has arrived, so that the source is worth another try. */
  boolean hasWrittenAny() {
    return writtenAny;
  }
}
