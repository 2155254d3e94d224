package io.cairn.node.peer;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The addresses at which a {@link PeerLink} looks for its node, and why each has failed. An address
 * is only a hint: if nobody or another node answers there, the link tries the next. Thread-safe.
 */
final class PeerAddresses {

  private final int nodeId;
  private final Function<String, PeerConnection> newConnection;

  /** The reason for the last failure, by address. */
  private final Map<String, String> problems = new LinkedHashMap<>();

  private List<String> addresses;
  private String address; // the one being used, perhaps no longer listed
  private PeerConnection connection; // to the address

  /**
   * The address that {@link #tryNext} chose last, if not even a channel could be created for it;
   * otherwise null. {@link #address} keeps its old value in that case, so the search has to
   * continue from here to get past the bad address.
   */
  private @Nullable String unusableAddress;

  /** True if the last attempt found no listening process, or an unknown host name. */
  private boolean nobodyThere;

  /** The text of the refusal if the last attempt reached a node of another cluster; else null. */
  private @Nullable String stranger;

  PeerAddresses(
      int nodeId, List<String> addresses, Function<String, PeerConnection> newConnection) {
    this.nodeId = nodeId;
    this.addresses = List.copyOf(addresses);
    this.newConnection = newConnection;
    address = addresses.getFirst();
    connection = newConnection.apply(address);
  }

  synchronized String address() {
    return address;
  }

  synchronized PeerConnection connection() {
    return connection;
  }

  /** Replaces the possible addresses of the node. An open connection stays. */
  synchronized void mayBeAt(List<String> newer) {
    addresses = List.copyOf(newer);
    problems.keySet().retainAll(newer);
  }

  /**
   * Switches to the next address. Returns true if the list has ended, and the search starts over.
   */
  synchronized boolean tryNext() {
    int next = addresses.indexOf(unusableAddress == null ? address : unusableAddress) + 1;
    boolean triedAll = next == addresses.size();
    String other = addresses.get(triedAll ? 0 : next);
    if (!other.equals(address)) {
      connectAnew(other);
    }
    unusableAddress = other.equals(address) ? null : other;
    return triedAll;
  }

  /** Replaces the connection. The caller shuts the old one down. */
  synchronized void connectAnew(String other) {
    try {
      connection = newConnection.apply(other);
      address = other;
    } catch (RuntimeException notMade) { // for example because gRPC rejects the address
      problems.put(other, String.valueOf(notMade.getMessage()));
    }
  }

  synchronized void onConnected() {
    problems.clear();
    nobodyThere = false;
    stranger = null;
  }

  synchronized void onError(Throwable failed) {
    nobodyThere = isNobodyThere(failed);
    stranger =
        ClusterIdCheck.isRefusal(failed) ? Status.fromThrowable(failed).getDescription() : null;
  }

  /** Notes why an address has failed. Returns true if that reason is new for the address. */
  synchronized boolean onProblem(String at, String reason) {
    return !reason.equals(problems.put(at, reason));
  }

  /** The reasons why the link is not connected, one sentence for each address. */
  synchronized List<String> problems() {
    return problems.entrySet().stream()
        .map(problem ->
            "Node "
                + nodeId
                + " at "
                + problem.getKey()
                + " cannot be reached: "
                + problem.getValue())
        .toList();
  }

  /** True if no process listens at the address tried last, or its host name is unknown. */
  synchronized boolean isNobodyThere() {
    return nobodyThere;
  }

  /** Returns the refusal if a node of another cluster is at the address tried last, or null. */
  synchronized @Nullable String strangerOrNull() {
    return stranger;
  }

  /**
   * True if the connection was refused or the host is unknown. A connection that hangs or breaks
   * does not count: the process may still be there.
   */
  private static boolean isNobodyThere(Throwable failed) {
    for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnknownHostException
          || (cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException))) {
        return true;
      }
    }
    return false;
  }
}
