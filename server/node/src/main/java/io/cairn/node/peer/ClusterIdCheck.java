package io.cairn.node.peer;

import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeIdentity;
import io.cairn.replication.core.metadata.IsrMember;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC interceptor for both ends of a call between nodes. It refuses calls between nodes of
 * different clusters, even if the clusters have the same name. Each call and each response has a
 * header with the sender's node id, its store id, which identifies its data directory (its
 * <i>disk</i>), and the random id of its cluster. Thread-safe.
 *
 * <p>A node without a cluster id may still belong here, so it sends one of two words in place of
 * the id. It sends {@link #NEW} if its disk has never been part of a metadata quorum, as at its
 * first start. It sends {@link #NONE} if its disk is part of a quorum but knows no id: the cluster
 * is older than random ids, and either has none yet or got one while this node was away. The node
 * that is called decides as follows:
 *
 * <ul>
 *   <li>It accepts if both sides have the same id or word, or if either side is {@code NEW}.
 *   <li>It refuses if the two sides have different ids.
 *   <li>If one side has an id and the other is {@code NONE}, it accepts only a caller whose disk it
 *       knows. A caller that was {@code NONE} then takes the id from the response.
 * </ul>
 */
public final class ClusterIdCheck implements ClientInterceptor, ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterIdCheck.class);
  private static final Metadata.Key<String> SENDER = key("cairn-sender");

  /** The trailer that marks a refusal by this check. */
  private static final Metadata.Key<String> STRANGER = key("cairn-stranger");

  /** The most different refusals that are logged. */
  private static final int MAX_LOGGED = 100;

  /** In place of an id: the sender has never been part of a quorum, and may join any cluster. */
  private static final String NEW = "new";

  /** In place of an id: the sender already belongs to a quorum, but knows no id for it. */
  private static final String NONE = "none";

  private static final Pattern HEADER =
      Pattern.compile("([0-9]{1,10}) ([0-9a-f]{32}) ([0-9a-f]{32}|" + NEW + "|" + NONE + ")");

  /** The node's knowledge of its metadata quorum. */
  public interface ClusterIdentity {
    /** True if this disk has been part of a metadata quorum. */
    boolean isFounded();

    /** True if the disk is known to be that of a node of this cluster. */
    boolean knows(IsrMember disk);
  }

  /**
   * @param cluster a random id, {@link #NEW} or {@link #NONE}
   */
  private record Sender(IsrMember disk, String cluster) {
    static @Nullable Sender ofOrNull(Metadata headers) {
      Matcher header = HEADER.matcher(String.valueOf(headers.get(SENDER)));
      if (!header.matches()) {
        return null;
      }
      int nodeId = (int) Long.parseLong(header.group(1));
      return new Sender(new IsrMember(nodeId, PeerCodec.uuid(header.group(2))), header.group(3));
    }

    void addTo(Metadata headers) {
      headers.put(SENDER, disk.nodeId() + " " + PeerCodec.text(disk.storeId()) + " " + cluster);
    }

    boolean hasId() {
      return !cluster.equals(NEW) && !cluster.equals(NONE);
    }
  }

  private final DataDirectory directory;
  private final ClusterIdentity clusterIdentity;

  /** The refusals that were logged. A refused node calls ten times a second. */
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  public ClusterIdCheck(DataDirectory directory, ClusterIdentity clusterIdentity) {
    this.directory = directory;
    this.clusterIdentity = clusterIdentity;
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /** True if the call failed because the other node is of another cluster. */
  static boolean isRefusal(Throwable failed) {
    Metadata trailers = Status.trailersFromThrowable(failed);
    return trailers != null && trailers.containsKey(STRANGER);
  }

  private Sender self() {
    // A node saves its id before it counts as founded, so this is read before the id. In the other
    // order, a node that is being founded right now could wrongly report NONE.
    boolean isFounded = clusterIdentity.isFounded();
    NodeIdentity identity = directory.identity();
    String id = identity.randomId();
    return new Sender(
        new IsrMember(identity.nodeId(), identity.storeUuid()),
        !id.isEmpty() ? id : isFounded ? NONE : NEW);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Sender self = self();
    Sender caller = Sender.ofOrNull(headers);
    if (caller == null || !accepts(self, caller)) {
      String problem = caller == null ? OldPeers.UNNAMED_REFUSAL : refusalMessage(self, caller);
      if (logged.size() < MAX_LOGGED && logged.add(problem)) {
        LOG.warn("Another node is refused: {}", problem);
      }
      Metadata trailers = new Metadata();
      trailers.put(STRANGER, "true");
      call.close(Status.FAILED_PRECONDITION.withDescription(problem), trailers);
      return new ServerCall.Listener<>() {};
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata answer) {
            self.addTo(answer);
            super.sendHeaders(answer);
          }
        },
        headers);
  }

  private boolean accepts(Sender self, Sender caller) {
    if (self.cluster().equals(caller.cluster())
        || self.cluster().equals(NEW)
        || caller.cluster().equals(NEW)) {
      return true;
    }
    return !(self.hasId() && caller.hasId()) && clusterIdentity.knows(caller.disk());
  }

  private static String refusalMessage(Sender self, Sender caller) {
    return String.format(
        "node %s (random id %s) belongs to another cluster than node %s (random id %s), even if"
            + " both have the same cluster.name: give each cluster addresses of its own, or start"
            + " the node that is in the wrong place on an empty data directory.",
        self.disk().nodeId(), self.cluster(), caller.disk().nodeId(), caller.cluster());
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        Sender self = self();
        self.addTo(headers);
        super.start(new Answer<>(listener, self, this), headers);
      }
    };
  }

  /**
   * The caller's check of the response. Nodes of releases 0.1 and 0.2 accept any caller and send no
   * header, so the caller itself cancels a call whose response lacks the header.
   */
  private final class Answer<A> extends SimpleForwardingClientCallListener<A> {
    private final Sender self;
    private final ClientCall<?, ?> call;
    private boolean isRefused;

    Answer(ClientCall.Listener<A> listener, Sender self, ClientCall<?, ?> call) {
      super(listener);
      this.self = self;
      this.call = call;
    }

    @Override
    public void onHeaders(Metadata headers) {
      Sender other = Sender.ofOrNull(headers);
      if (other == null) {
        isRefused = true;
        call.cancel(OldPeers.UNNAMED_REFUSAL, null);
      } else if (other.hasId() && self.cluster().equals(NONE)) {
        // The other node has accepted the call, so it knows this disk, and its cluster is ours.
        note(directory, other.cluster());
      }
      super.onHeaders(headers);
    }

    @Override
    public void onMessage(A message) {
      if (!isRefused) {
        super.onMessage(message);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      super.onClose(
          isRefused ? Status.FAILED_PRECONDITION.withDescription(OldPeers.UNNAMED_REFUSAL) : status,
          trailers);
    }
  }

  /** Notes the cluster's id. A failure is only logged, because the node will hear the id again. */
  public static void note(DataDirectory directory, String randomId) {
    try {
      directory.noteRandomId(randomId);
    } catch (IOException failed) {
      LOG.warn("The cluster's id cannot be noted in the data directory: {}", failed.toString());
    }
  }
}
