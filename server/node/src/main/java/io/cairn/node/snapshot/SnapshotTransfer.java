package io.cairn.node.snapshot;

import io.cairn.node.data.DataDirectory;
import io.cairn.node.shard.DamagedShards;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.storage.StoreException;
import io.cairn.storage.engine.StoreVerifier;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the copy of one shard from another node, over as many gRPC calls as it takes. For each
 * call it checks that the offered copy is recent enough and fits on the disk, and writes its parts
 * to a {@link ReceivedSnapshot}. Used by the thread of the {@link SnapshotFetcher}.
 */
final class SnapshotTransfer {

  /**
   * The oldest log position that an acceptable copy may have. A <i>repair</i>, which replaces a
   * damaged replica, needs all that the leader's log had when the repair began. Any other transfer
   * accepts {@link #ANY}. So an epoch above 0 also marks the transfer as a repair.
   *
   * @param epoch of the copy's last record
   * @param appliedOffset the least applied offset of a follower's copy. It is 0 if the source is
   *     the leader, which is asked to apply its whole log before it makes the copy.
   */
  record Least(long epoch, long appliedOffset) {
    static final Least ANY = new Least(0, 0);
  }

  /** The result of one call. */
  enum Outcome {
    /** The copy is complete and verified. */
    WHOLE,
    /** The call has failed, or its copy was refused. A later call may succeed. */
    INTERRUPTED,
    /** The source's store or the files that it has sent are damaged. */
    DAMAGED
  }

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfer.class);

  private final int shard;

  /** The folder into which the copy is received. */
  private final Path files;

  /** Identifies this node and its process in each request. */
  private final Hello hello;

  private final MetadataQuorum quorum;
  private final SnapshotFetcher.Replicas replicas;
  private final long waitMillis;
  private final ReceivedSnapshot snapshot;
  private final SourceChoice choice;
  private final CopyDiskSpace diskSpace;

  SnapshotTransfer(
      DataDirectory directory,
      int shard,
      Hello hello,
      MetadataQuorum quorum,
      SnapshotFetcher.Replicas replicas,
      SnapshotFetcher.Limits limits)
      throws IOException {
    this.shard = shard;
    this.hello = hello;
    this.quorum = quorum;
    this.replicas = replicas;
    files = directory.snapshot(shard);
    waitMillis = limits.waitMillis();
    snapshot = new ReceivedSnapshot(files, StoreVerifier::verifyOpens);
    choice = new SourceChoice(snapshot.source(), limits.bytesPerSecond());
    Path store = files.resolveSibling("store");
    diskSpace = new CopyDiskSpace(shard, hello.getNodeId(), store, limits.reserveBytes(), replicas);
  }

  int shard() {
    return shard;
  }

  /**
   * Returns the <i>origin</i>, the node that has sent the files received so far, or {@link
   * NodeMetadata#NONE}. No other node can continue them, because each replica has its own table
   * files.
   */
  int origin() {
    return choice.origin();
  }

  long receivedBytes() {
    return snapshot.receivedBytes();
  }

  /** Returns why the copy does not fit on the disk, or null. May be called from any thread. */
  @Nullable String problemOrNull() {
    return diskSpace.problemOrNull();
  }

  /** Returns which of these nodes to call now, or {@link NodeMetadata#NONE}. */
  int nextSource(List<Integer> sources) {
    return diskSpace.isLacking() ? NodeMetadata.NONE : choice.next(sources, System.nanoTime());
  }

  /**
   * Makes one call.
   *
   * @param channel null if the source's address is unknown
   */
  Outcome fetch(@Nullable Channel channel, int source, Least least) throws InterruptedException {
    try {
      if (channel == null) {
        throw new IOException("its address is unknown");
      }
      receive(channel, source, least);
      LOG.info("Shard {} was copied from node {}", shard, source);
      return Outcome.WHOLE;
    } catch (StatusException | IOException | StoreException failed) {
      // A read error of this node's own disk says nothing about the source's data.
      boolean isOwnDisk = failed instanceof StoreException unread && unread.isReadError();
      if ((DamagedShards.isCauseOf(failed) && !isOwnDisk)
          || Status.fromThrowable(failed).getCode() == Status.Code.DATA_LOSS) {
        LOG.warn(
            "The copy of shard {} from node {} is damaged, and is not used: {}",
            shard,
            source,
            failed.getMessage());
        if (source == choice.origin()) {
          choice.forgetOrigin();
          SnapshotSource.delete(files);
        }
        return Outcome.DAMAGED;
      }
      LOG.warn(
          "The copy of shard {} from node {} was interrupted: {}",
          shard,
          source,
          failed.getMessage());
      choice.onInterrupted(source, snapshot.receivedBytes());
      // If the copy does not fit and the node has no room for puts, the received files must go.
      if (diskSpace.blocksOtherShards()) {
        SnapshotSource.delete(files);
      }
      return Outcome.INTERRUPTED;
    }
  }

  private void receive(Channel channel, int source, Least least)
      throws InterruptedException, StatusException, IOException {
    boolean isWhole = false;
    try (SnapshotCall call = new SnapshotCall(channel, request(source, least), waitMillis)) {
      for (SnapshotPart part = call.nextOrNull(); part != null; part = call.nextOrNull()) {
        if (part.hasHeader()) {
          ReplicaHistory history =
              SnapshotCopy.historyOf(part.getHeader(), quorum.current().shards().get(shard));
          admit(part.getHeader(), history, source, least);
          snapshot.describe(history, least.epoch > 0);
          snapshot.write(part);
          snapshot.noteSource(source);
        } else {
          snapshot.write(part);
          isWhole |= part.hasEnd();
        }
      }
    }
    if (!isWhole) {
      throw new IOException("the end is missing");
    }
  }

  private FetchSnapshotRequest request(int source, Least least) throws IOException {
    FetchSnapshotRequest.Builder request =
        FetchSnapshotRequest.newBuilder()
            .setFrom(hello.toBuilder().setToNodeId(source))
            .setShard(shard)
            .setWholeLog(least.epoch > 0 && least.appliedOffset == 0)
            .addAllReceived(snapshot.receivedFiles());
    String id = snapshot.idOrNull();
    String file = snapshot.fileOrNull();
    if (id != null && file != null) {
      request.setSnapshotId(id).setFile(file).setFileOffset(snapshot.fileOffset());
    }
    return request.build();
  }

  /**
   * Throws unless the offered copy is to be received. It must be recent enough, must not be from an
   * epoch that this node does not know yet, and must fit on the disk, for which the replica's old
   * store may be deleted. A copy from another node than the {@link #origin} is also refused while
   * the origin is given time to return.
   *
   * @param history the epochs of the copy, and the offset at which each ends
   */
  private void admit(SnapshotHeader header, ReplicaHistory history, int source, Least least)
      throws IOException {
    if (header.getPreviousEpoch() < least.epoch
        || header.getAppliedOffset() < least.appliedOffset) {
      throw new IOException("the copy is older than the leader's log");
    }
    // A later epoch may follow a split. Its copy would lack the keys that were split off, which
    // this replica must keep until the new shard has them on this node.
    if (header.getPreviousEpoch() > (least.epoch > 0 ? least.epoch : replicas.toldEpoch(shard))) {
      throw new IOException("the copy is of an epoch that this node has yet to hear of");
    }
    long receivedBytes = snapshot.receivedBytes(); // they are either reused or deleted
    diskSpace.make(header.getTotalBytes() - receivedBytes, history, quorum.current());
    if (!choice.accepts(source, receivedBytes, System.nanoTime())) {
      throw new IOException(
          "this node waits for node " + choice.origin() + ", which has sent a part of it");
    }
  }

  /** Closes the open file. The next call gets a new checkpoint, and reuses what it can. */
  void close() throws IOException {
    snapshot.close();
  }
}
