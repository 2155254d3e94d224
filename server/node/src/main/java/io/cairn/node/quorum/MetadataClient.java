package io.cairn.node.quorum;

import com.google.protobuf.ByteString;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.AddressBook;
import io.cairn.node.peer.StrangerCheck;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.MetadataVersion;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.ProposeRequest;
import io.cairn.peer.v1.ProposeResponse;
import io.cairn.peer.v1.WatchMetadataRequest;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.MetadataUnavailableException;
import io.cairn.replication.metadata.LearnedMetadata;
import io.cairn.replication.metadata.MetadataCodec;
import io.cairn.replication.metadata.MetadataFormatException;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata on a node outside the metadata quorum. A member of the quorum streams it to this
 * node. If that member fails, this node asks the other nodes that it knows in turn, because the
 * members may have changed. Nodes that are not members refuse the call.
 */
public final class MetadataClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataClient.class);
  private static final long AGAIN_MILLIS = 200;
  private static final long PROPOSE_SECONDS = 5;

  /** How long to wait for the first metadata after asking a node. A member sends it at once. */
  private static final long ANSWER_MILLIS = 5_000;

  private final DataDirectory directory;
  private final String clusterId;
  private final KnownNodes nodes;
  private final Function<String, ManagedChannel> newChannel;
  private final ScheduledExecutorService timer;
  private final FailStop failStop;
  private final LearnedMetadata metadata = new LearnedMetadata(this::forward);

  private String address; // of the node being asked; guarded by this
  private ManagedChannel channel; // to that address; guarded by this
  private volatile boolean closed;

  /**
   * @param members the configured members of the metadata quorum
   */
  public MetadataClient(
      DataDirectory directory,
      List<NodeConfig.Member> members,
      Function<String, ManagedChannel> newChannel,
      ScheduledExecutorService timer,
      FailStop failStop)
      throws IOException {
    this.directory = directory;
    clusterId = directory.identity().clusterId();
    nodes =
        new KnownNodes(
            directory.knownNodes(), new AddressBook(directory.identity().nodeId(), members));
    this.newChannel = newChannel;
    this.timer = timer;
    this.failStop = failStop;
    address = nodes.addresses().get(0);
    channel = newChannel.apply(address);
    metadata.listen(nodes::onMetadata);
  }

  public MetadataQuorum metadata() {
    return metadata;
  }

  /** Rewrites the file of known nodes if it is damaged, and returns a sentence then. */
  public List<String> check() {
    return nodes.check();
  }

  public void start() {
    watch();
  }

  private synchronized ManagedChannel channel() {
    return channel;
  }

  /** Switches to the next node, unless this has already happened. */
  private synchronized void leave(ManagedChannel left) {
    if (closed || !left.equals(channel)) {
      return;
    }
    List<String> known = nodes.addresses();
    address = known.get((known.indexOf(address) + 1) % known.size());
    channel.shutdownNow();
    channel = newChannel.apply(address);
  }

  private void watch() {
    if (closed) {
      return;
    }
    ManagedChannel asked = channel();
    Watch watch = new Watch(asked);
    PeerGrpc.newStub(asked)
        .watchMetadata(WatchMetadataRequest.newBuilder().setClusterId(clusterId).build(), watch);
    later(watch::expectAnswer, ANSWER_MILLIS);
  }

  /** Receives the versions of the metadata from one node, until that node ends the call. */
  private final class Watch implements StreamObserver<MetadataVersion> {
    private final ManagedChannel asked;
    private volatile boolean answered;

    Watch(ManagedChannel asked) {
      this.asked = asked;
    }

    /**
     * Switches to the next node if no answer has arrived, because another program may have the
     * address now and stay silent.
     */
    void expectAnswer() {
      if (!answered) {
        leave(asked); // which ends this call
      }
    }

    @Override
    public void onNext(MetadataVersion version) {
      answered = true;
      if (!LevelCheck.passes(version.getLevel(), failStop)) {
        return;
      }
      StrangerCheck.note(directory, version.getRandomId());
      try {
        metadata.learnQuorum(version.getController(), version.getMembersList());
        metadata.learn(MetadataCodec.decodeMetadata(version.getMetadata().toByteArray()));
      } catch (MetadataFormatException unknown) {
        LOG.error("The cluster's metadata cannot be read", unknown);
      }
    }

    @Override
    public void onError(Throwable failed) {
      LOG.info("Asks another node for the metadata: {}", failed.getMessage());
      watchAnother();
    }

    @Override
    public void onCompleted() {
      watchAnother();
    }

    private void watchAnother() {
      answered = true; // no answer is expected now
      leave(asked);
      later(MetadataClient.this::watch, AGAIN_MILLIS);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the watch handles its own failure
  private void later(Runnable task, long millis) {
    try {
      timer.schedule(task, millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      LOG.debug("The node is stopping: the metadata is no longer watched");
    }
  }

  private CompletableFuture<ChangeResult> forward(MetadataChange change) {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    ManagedChannel asked = channel();
    PeerGrpc.newStub(asked)
        .withDeadlineAfter(PROPOSE_SECONDS, TimeUnit.SECONDS)
        .propose(
            ProposeRequest.newBuilder()
                .setClusterId(clusterId)
                .setChange(ByteString.copyFrom(MetadataCodec.encode(change)))
                .build(),
            new StreamObserver<>() {
              @Override
              public void onNext(ProposeResponse response) {
                try {
                  result.complete(MetadataCodec.decodeResult(response.getResult().toByteArray()));
                } catch (MetadataFormatException unknown) {
                  result.completeExceptionally(unknown);
                }
              }

              @Override
              public void onError(Throwable failed) {
                leave(asked); // a member that is cut off from the others learns nothing new either
                result.completeExceptionally(
                    new MetadataUnavailableException(String.valueOf(failed.getMessage()), failed));
              }

              @Override
              public void onCompleted() {
                result.completeExceptionally(
                    new MetadataUnavailableException("no answer came", null));
              }
            });
    return result;
  }

  @Override
  public synchronized void close() {
    closed = true;
    channel.shutdownNow();
  }
}
