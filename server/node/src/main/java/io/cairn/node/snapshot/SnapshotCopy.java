package io.cairn.node.snapshot;

import io.cairn.files.DurableFiles;
import io.cairn.node.shard.LogPins;
import io.cairn.node.shard.Shard;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.ReceivedFile;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.storage.engine.StoreVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sender's side of a snapshot: a checkpoint of a shard's store, which the {@link
 * SnapshotSource} makes for one receiving node. If the connection breaks, the receiver may fetch
 * the rest later.
 *
 * <p>The checkpoint consists of hard links, so it keeps table files on disk that the store has
 * compacted away. It also pins the log, which keeps the records that the receiver needs after the
 * copy. Both last only while the disk has room ({@link #mustGiveWay}).
 */
final class SnapshotCopy implements AutoCloseable {
  private final String id;
  private final Shard shard;
  private final int receiver;

  /**
   * The store's applied offset when work on this copy began, before the source compacted away the
   * keys that earlier splits had given to other shards ({@link SplitLeftovers}). A split at this
   * offset or a later one may have left such keys in the copy.
   */
  private final long begunOffset;

  private final Path directory;
  private final LogPins.Pin pin;
  private final ReplicaLog log;

  /** Where the copy ends in the log: its applied offset, and the last record's CRC and epoch. */
  private final Shard.Copy position;

  private final List<String> files;

  /** By file name, the leading bytes that the receiver already has, and that are not sent. */
  private Map<String, Long> reusedBytes = Map.of();

  private final long totalBytes;

  /**
   * The epochs of the shard's log, and where each ends. The receiver compares them with its own, to
   * learn whether replacing its replica could lose writes.
   */
  private final ReplicaHistory history;

  private SnapshotCopy(
      String id,
      Shard shard,
      int receiver,
      long begunOffset,
      Path directory,
      LogPins.Pin pin,
      Shard.Copy position)
      throws IOException {
    this.id = id;
    this.shard = shard;
    this.begunOffset = begunOffset;
    this.receiver = receiver;
    this.directory = directory;
    this.pin = pin;
    this.position = position;
    log = shard.log();
    history = shard.history();
    long bytes = 0;
    try (Stream<Path> all = Files.walk(directory)) {
      List<Path> found = all.filter(Files::isRegularFile).sorted().toList();
      for (Path file : found) {
        bytes += Files.size(file);
      }
      files = found.stream().map(file -> directory.relativize(file).toString()).toList();
    }
    totalBytes = bytes;
    pin.onCopied(position.appliedOffset());
  }

  /** Returns the number of a file's hard links; 0 if that is unknown. */
  static int links(Path file) {
    try {
      return (Integer) Files.getAttribute(file, "unix:nlink");
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
      return 0;
    }
  }

  /**
   * @param parent directory in which the copy gets its own directory
   * @param receiver the node that receives it
   */
  static SnapshotCopy make(Shard shard, Path parent, int receiver, long begunOffset)
      throws IOException {
    String id = UUID.randomUUID().toString();
    DurableFiles.createDirectoryWithoutFsync(parent);
    Path directory = parent.resolve(id);
    LogPins.Pin pin = shard.pinLog();
    try {
      return new SnapshotCopy(
          id, shard, receiver, begunOffset, directory, pin, shard.copyStore(directory));
    } catch (IOException | RuntimeException failed) {
      pin.close();
      SnapshotSource.delete(directory);
      throw failed;
    }
  }

  boolean isFor(int otherShard, int otherReceiver) {
    return shard.number() == otherShard && receiver == otherReceiver;
  }

  /** Leaves out what the receiver has of an earlier copy, as far as it is the same. */
  void reuse(List<ReceivedFile> received, FileMatcher matcher, FileMatcher.Listener listener)
      throws IOException {
    reusedBytes = matcher.reusable(directory, files, received, listener);
  }

  boolean isShortOfSpace() {
    return log.isShortOfSpace();
  }

  /** True if the log has dropped records that follow the copy, or the disk needs its files. */
  boolean mustGiveWay() {
    return log.startOffset() > position.appliedOffset()
        || (isShortOfSpace() && files.stream().anyMatch(this::isCompactedAway));
  }

  /** A copy shares its tables with the store, so they take space only once the store drops them. */
  private boolean isCompactedAway(String file) {
    return file.endsWith(".sst") && links(directory.resolve(file)) == 1;
  }

  /**
   * True if the store has applied a split since this copy began. The copy may then have keys that
   * belong to another shard, so the source abandons it and makes a new one.
   */
  boolean predatesSplit(SplitLeftovers leftovers) {
    return leftovers.isSplitBetween(shard.number(), begunOffset, shard.status().appliedOffset());
  }

  SnapshotHeader header() {
    return header(reusedBytes.keySet());
  }

  /**
   * Returns the message that describes the copy to its receiver, and precedes the files.
   *
   * @param reused the files of an earlier copy that the receiver is to keep
   */
  SnapshotHeader header(Set<String> reused) {
    return headerWith(history)
        .setSnapshotId(id)
        .setAppliedOffset(position.appliedOffset())
        .setPreviousCrc(position.previousCrc())
        .setPreviousEpoch(position.previousEpoch())
        .setTotalBytes(totalBytes)
        .addAllReusedFiles(reused)
        .build();
  }

  /** Returns a header that has only the history so far. {@link #historyOf} is the inverse. */
  static SnapshotHeader.Builder headerWith(ReplicaHistory history) {
    SnapshotHeader.Builder header = SnapshotHeader.newBuilder();
    for (ReplicaLog.EpochStart start : history.starts()) {
      header.addHistoryBuilder().setEpoch(start.epoch()).setStartOffset(start.startOffset());
    }
    return header.putAllEpochStartCrcs(history.startCrcs());
  }

  /**
   * Returns the history that a header describes, up to the end of its copy.
   *
   * @param agreed the shard's entry in the cluster metadata, or null if it has none. It supplies
   *     the <i>doubtful epoch</i>: the newest one whose leader may have lacked committed records.
   */
  static ReplicaHistory historyOf(SnapshotHeader header, @Nullable ShardMetadata agreed) {
    return ReplicaHistory.of(
            header.getHistoryList().stream()
                .map(start -> new ReplicaLog.EpochStart(start.getEpoch(), start.getStartOffset()))
                .toList(),
            header.getPreviousEpoch(),
            header.getAppliedOffset())
        .with(header.getEpochStartCrcsMap(), agreed == null ? 0 : agreed.doubtfulEpoch());
  }

  /** Verifies every block of one of its files. */
  void verify(String file) {
    StoreVerifier.verifyFile(directory.resolve(file));
  }

  int fileCount() {
    return files.size();
  }

  SnapshotChunks all() {
    return new SnapshotChunks(directory, files, reusedBytes, 0);
  }

  /**
   * The rest of this copy, for a receiver that has a part of it; null if the request does not
   * continue this copy.
   */
  @Nullable SnapshotChunks restOrNull(FetchSnapshotRequest request) throws IOException {
    return request.getSnapshotId().equals(id)
        ? SnapshotChunks.restOrNull(
            directory, files, reusedBytes, request.getFile(), request.getFileOffset())
        : null;
  }

  /** Keeps the log for the receiver a while longer. Called when the whole copy has been sent. */
  void onSent() {
    pin.keepForReceiver();
  }

  @Override
  public void close() {
    pin.close();
    SnapshotSource.delete(directory);
  }
}
