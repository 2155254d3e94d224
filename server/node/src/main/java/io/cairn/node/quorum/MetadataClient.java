package io.cairn.node.quorum;

import com.google.protobuf.ByteString;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.AddressBook;
import io.cairn.node.peer.ClusterIdCheck;
import io.cairn.node.peer.PeerCalls;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.MetadataVersion;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.ProposeRequest;
import io.cairn.peer.v1.ProposeResponse;
import io.cairn.peer.v1.WatchMetadataRequest;
import io.cairn.replication.core.Scheduler;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.MetadataUnavailableException;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.metadata.LearnedMetadata;
import io.cairn.replication.metadata.MetadataCodec;
import io.cairn.replication.metadata.MetadataFormatException;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a node outside the metadata quorum its copy of the cluster metadata, and forwards its
 * proposals. A member of the quorum streams the metadata to this node. If that member fails, falls
 * silent or loses the controller, this node asks the other nodes that it knows in turn, because the
 * members may have changed. Nodes that are not members refuse the call.
 */
public final class MetadataClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataClient.class);
  private static final long RETRY_MILLIS = 200;
  private static final long PROPOSE_MILLIS = 5_000;

  /** Waits are counted in checks, so that a pause of this process does not count. */
  private static final long CHECK_MILLIS = 500;

  /** A member that has answered before is pinged after this many checks without a message. */
  private static final int PING_CHECKS = 2;

  /** A member that stays silent for this many checks is given up. */
  private static final int SILENT_CHECKS = 6;

  /** A member that knows no controller for this long is probably cut off from the others. */
  private static final int LEADERLESS_CHECKS = 3;

  private final DataDirectory directory;
  private final String clusterId;
  private final KnownNodes nodes;
  private final Function<String, ManagedChannel> newChannel;
  private final Scheduler timer;
  private final FailStop failStop;
  private final LearnedMetadata metadata = new LearnedMetadata(this::forward);

  private String address; // of the node being asked; guarded by this
  private ManagedChannel channel; // to that address; guarded by this
  private volatile boolean closed;

  /** True if the last node was silent. The next gets twice the time, as all links may be slow. */
  private volatile boolean patient;

  /**
   * @param members the configured members of the metadata quorum
   */
  public MetadataClient(
      DataDirectory directory,
      List<NodeConfig.Member> members,
      Function<String, ManagedChannel> newChannel,
      Scheduler timer,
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
  private synchronized void switchAwayFrom(ManagedChannel left) {
    if (closed || !left.equals(channel)) {
      return;
    }
    List<String> known = nodes.addresses();
    address = known.get((known.indexOf(address) + 1) % known.size());
    channel.shutdown();
    channel = newChannel.apply(address);
  }

  private void watch() {
    if (closed) {
      return;
    }
    new Watch(channel()).begin();
  }

  /** Receives the versions of the metadata from one node, for as long as that node is of use. */
  private final class Watch implements StreamObserver<MetadataVersion> {
    private final ManagedChannel asked;
    private final Context.CancellableContext call = Context.ROOT.withCancellation();
    private final AtomicInteger silentChecks = new AtomicInteger();
    private int leaderlessChecks; // used only by check()
    private volatile boolean answered;

    Watch(ManagedChannel asked) {
      this.asked = asked;
    }

    void begin() {
      WatchMetadataRequest request =
          WatchMetadataRequest.newBuilder().setClusterId(clusterId).build();
      call.run(() -> PeerGrpc.newStub(asked).watchMetadata(request, this));
      timer.after(CHECK_MILLIS, this::check);
    }

    private void check() {
      if (call.isCancelled()) {
        return;
      }
      int silent = silentChecks.incrementAndGet();
      boolean leaderless = answered && metadata.controllerOrNone() == NodeMetadata.NONE;
      leaderlessChecks = leaderless ? leaderlessChecks + 1 : 0;
      if (silent >= (patient ? 2 * SILENT_CHECKS : SILENT_CHECKS)) {
        LOG.info("Asks another node for the metadata: {} is silent", asked.authority());
        patient = true;
        call.close();
        asked.shutdownNow();
      } else if (leaderlessChecks >= LEADERLESS_CHECKS) {
        LOG.debug("Asks another node for the metadata: {} knows no controller", asked.authority());
        call.close(); // proposals go on, because this may be an ordinary election
      } else {
        if (answered && silent == PING_CHECKS) {
          Ping.send(asked, () -> silentChecks.set(0));
        }
        timer.after(CHECK_MILLIS, this::check);
      }
    }

    @Override
    public void onNext(MetadataVersion version) {
      silentChecks.set(0);
      answered = true;
      patient = false;
      if (!LevelCheck.passes(version.getLevel(), failStop)) {
        return;
      }
      ClusterIdCheck.note(directory, version.getRandomId());
      try {
        metadata.learnQuorum(version.getController(), version.getMembersList());
        metadata.learn(MetadataCodec.decodeMetadata(version.getMetadata().toByteArray()));
      } catch (MetadataFormatException unknown) {
        LOG.error("The cluster's metadata cannot be read", unknown);
      }
    }

    @Override
    public void onError(Throwable failed) {
      if (!call.isCancelled()) {
        LOG.info("Asks another node for the metadata: {}", failed.getMessage());
        asked.shutdownNow();
      }
      watchAnother();
    }

    @Override
    public void onCompleted() {
      watchAnother();
    }

    private void watchAnother() {
      call.close();
      switchAwayFrom(asked);
      timer.after(RETRY_MILLIS, MetadataClient.this::watch);
    }
  }

  private CompletableFuture<ChangeResult> forward(MetadataChange change) {
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    ManagedChannel asked = channel();
    ProposeRequest request =
        ProposeRequest.newBuilder()
            .setClusterId(clusterId)
            .setChange(ByteString.copyFrom(MetadataCodec.encode(change)))
            .build();
    PeerCalls.<ProposeResponse>call(
        asked,
        PROPOSE_MILLIS,
        (stub, answer) -> stub.propose(request, answer),
        (answer, status) -> {
          if (answer == null) {
            switchAwayFrom(
                asked); // a member that is cut off from the others learns nothing new either
            asked.shutdownNow();
            Exception failed = status.asRuntimeException();
            result.completeExceptionally(
                new MetadataUnavailableException(String.valueOf(failed.getMessage()), failed));
            return;
          }
          try {
            result.complete(MetadataCodec.decodeResult(answer.getResult().toByteArray()));
          } catch (MetadataFormatException unknown) {
            result.completeExceptionally(unknown);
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
