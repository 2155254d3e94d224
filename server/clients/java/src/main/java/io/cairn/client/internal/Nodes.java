package io.cairn.client.internal;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that the client can talk to: the seeds, which the user named, and the other nodes of
 * the cluster, which it learned from the seeds. One of them is the preferred node. It gets the
 * requests that any node can answer, such as those for the shard map, until it fails. The client
 * then <i>leaves</i> it, which only means that the next node in turn becomes the preferred one.
 * Thread-safe.
 *
 * <p>A seed may <i>forward</i> ({@link Node#forwards}): the user has named it as the way to all
 * nodes, as with a load balancer. The client then ignores the addresses that this seed reports.
 */
public final class Nodes implements AutoCloseable {

  /** Limits the number of addresses that the client accepts, because each one costs a channel. */
  private static final int MAX_NODES = 256;

  private final List<Node> seeds;

  /** Creates a {@link Node} for an address; returns null if the address is malformed. */
  private final Function<String, @Nullable Node> opener;

  private final Network network;

  /** The node in this process; null if there is none. */
  private final @Nullable Node embedded;

  private final NearestReplica nearest = new NearestReplica();

  private volatile Node preferred;

  /**
   * The preferred node for reads that any replica answers. It is separate from {@link #preferred},
   * because the search for a leader moves that one through all nodes, including hung ones, and
   * these reads should stay at a node that works.
   */
  private volatile Node reader;

  /** The nodes that take turns as the preferred node, in that order. */
  private volatile List<Node> candidates;

  private final Map<String, Node> byAddress = new HashMap<>(); // guarded by this

  /** The seeds that stand in for nodes of the cluster, by the id of the node that each reaches. */
  private final Map<Integer, Seed> seedsByNodeId = new HashMap<>(); // guarded by this

  /** Nodes that have left the cluster, and may still be finishing their calls. */
  private final Set<Node> retired = new LinkedHashSet<>(); // guarded by this

  private boolean closed; // guarded by this

  /**
   * A seed that reaches a node under another address than the {@code address} that the cluster
   * lists for it. For example, the user has named {@code localhost:7400}, and the cluster lists
   * {@code node1:7400}. The client then calls the seed wherever the listed address is named. The
   * node in this process is such a seed too.
   */
  private record Seed(Node node, String address) {}

  /**
   * @param network used by the nodes' channels; closed after them
   */
  public Nodes(List<Node> seeds, Function<String, @Nullable Node> opener, Network network) {
    this.network = network;
    this.seeds = List.copyOf(seeds);
    this.opener = opener;
    this.candidates = this.seeds;
    this.preferred = this.seeds.get(0);
    this.reader = preferred;
    this.embedded = preferred.embeddedId() == 0 ? null : preferred;
    seeds.forEach(seed -> byAddress.put(seed.name(), seed));
  }

  /** The number of nodes to try in turn. */
  public int size() {
    return candidates.size();
  }

  boolean hasEmbedded() {
    return embedded != null;
  }

  public Node preferred() {
    return preferred;
  }

  /**
   * Returns the node for a read that any replica of the shard can answer. A node in this process is
   * asked first, even if earlier requests failed there. Otherwise it is the {@link NearestReplica}.
   *
   * @param failures how often this request has failed
   */
  public Node replica(ShardMap map, int shard, int failures) {
    if (failures > 0) {
      return map.replica(shard, reader, failures);
    }
    Node here = embedded;
    Node usual = map.replica(shard, here == null ? reader : here, 0);
    if (usual.equals(here)) {
      return usual;
    }
    nearest.maybeMeasure(candidates, usual);
    Node fastest = nearest.ofOrNull(map.replicas(shard));
    return fastest == null ? usual : fastest;
  }

  /** Returns the node in this process, or else the given one. */
  Node embeddedOr(Node other) {
    return embedded == null ? other : embedded;
  }

  public List<Node> all() {
    return candidates;
  }

  /** Makes a node the preferred one. */
  synchronized void prefer(Node node) {
    if (candidates.contains(node)) {
      preferred = node;
    }
  }

  /**
   * Makes sure, if possible, that the preferred node is one that has answered since the time {@code
   * nanos}. If it has not, the next node that has becomes the preferred one.
   *
   * @param timedOut the node at which a call has just timed out. It counts as silent in any case,
   *     because it may have answered just before it fell silent.
   */
  synchronized void preferOneHeardSince(long nanos, Node timedOut) {
    Set<Node> silent = new HashSet<>(candidates);
    silent.removeIf(node -> !node.equals(timedOut) && node.pulse().wasHeardSince(nanos));
    if (silent.contains(preferred)) {
      leave(preferred, silent);
    }
  }

  /** A call failed at a node. If that is the preferred node, prefers the next one. */
  public void leave(Node node) {
    node.onLost();
    leave(node, Set.of());
  }

  /**
   * Steers the reads that any replica answers away from a node that has failed. Not for a node that
   * merely lacks a quorum, because that one can still answer such reads.
   */
  synchronized void leaveAsReplica(Node node) {
    nearest.onFailed(node);
    if (reader.equals(node)) {
      reader = candidates.get((candidates.indexOf(node) + 1) % candidates.size());
    }
  }

  /**
   * If this node is the preferred one, prefers the next node instead.
   *
   * @param avoided nodes to skip. If all nodes are among them, the preferred node stays.
   */
  synchronized void leave(Node node, Set<Node> avoided) {
    if (!preferred.equals(node)) {
      return;
    }
    int at = candidates.indexOf(node);
    for (int i = 1; i <= candidates.size(); i++) {
      Node next = candidates.get((at + i) % candidates.size());
      if (!avoided.contains(next)) {
        preferred = next;
        return;
      }
    }
  }

  /**
   * Returns the {@link Node} for an address that another node reported; null if the address cannot
   * be used.
   *
   * @param by the node that named the address; it is assumed not to have named itself
   */
  synchronized @Nullable Node namedOrNull(String address, Node by) {
    if (by.forwards()) {
      return null;
    }
    for (Seed seed : seedsByNodeId.values()) {
      if (seed.address.equals(address) && !seed.node.equals(by)) {
        return seed.node;
      }
    }
    return atOrNull(address);
  }

  private @Nullable Node atOrNull(String address) {
    Node node = byAddress.get(address);
    if (node == null && byAddress.size() < MAX_NODES && !closed) {
      node = opener.apply(address);
      if (node != null) {
        byAddress.put(address, node);
      }
    }
    return node;
  }

  /**
   * Adopts the nodes of a cluster and drops all others except the seeds. If a seed reaches a node,
   * the client keeps using the seed's address, because that one is known to work.
   *
   * @param addresses the addresses of the nodes by node id
   * @param from the node that described the cluster
   * @param fromId the node id of {@code from}; 0 if it is not among them
   * @return the nodes that have a usable address, by node id
   */
  Map<Integer, Node> adopt(Map<Integer, String> addresses, Node from, int fromId) {
    if (from.forwards()) { // all calls go through it, until another seed describes the cluster
      return Maps.toMap(addresses.keySet(), id -> from);
    }
    List<Node> left = new ArrayList<>();
    Map<Integer, Node> members = adopt(addresses, from, fromId, left);
    left.forEach(Node::retire); // without the lock, because retiring may run callbacks of calls
    return members;
  }

  /**
   * Does the part of the adoption that needs the lock.
   *
   * @param left receives the nodes that are dropped, which the caller must retire
   */
  private synchronized Map<Integer, Node> adopt(
      Map<Integer, String> addresses, Node from, int fromId, List<Node> left) {
    Node here = embedded;
    if (here != null) {
      int id = here.embeddedId();
      seedsByNodeId.put(id, new Seed(here, addresses.getOrDefault(id, "")));
    } else if (fromId != 0 && seeds.contains(from) && !addresses.containsValue(from.name())) {
      // The cluster does not list the seed's address, so the seed stands in for the node that has
      // answered. Its address may reach several nodes in turn, so only the latest one counts.
      seedsByNodeId.values().removeIf(seed -> seed.node.equals(from));
      seedsByNodeId.put(fromId, new Seed(from, addresses.getOrDefault(fromId, "")));
    }
    // A seed no longer stands in for a node that has left or has changed its address.
    seedsByNodeId.entrySet().removeIf(e -> !e.getValue().address.equals(addresses.get(e.getKey())));
    Map<Integer, Node> members = new LinkedHashMap<>();
    addresses.forEach((id, address) -> {
      Seed seed = seedsByNodeId.get(id);
      Node node = seed == null ? atOrNull(address) : seed.node;
      if (node != null) {
        members.put(id, node);
      }
    });
    Set<Node> kept = new LinkedHashSet<>(members.values());
    kept.addAll(seeds);
    byAddress.values().stream().filter(node -> !kept.contains(node)).forEach(left::add);
    byAddress.values().retainAll(kept);
    retired.addAll(left);
    retired.removeIf(Node::isTerminated);
    candidates = List.copyOf(kept);
    if (!kept.contains(preferred)) {
      preferred = kept.contains(from) ? from : candidates.getFirst();
    }
    if (!kept.contains(reader)) {
      reader = preferred;
    }
    return members;
  }

  /** Ends all calls. Returns when the channels are shut down, after a second at most. */
  @Override
  public void close() {
    Collection<Node> all = allAtEnd();
    all.forEach(Node::close);
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    try {
      for (Node node : all) {
        node.awaitTermination(Math.max(0, deadlineNanos - System.nanoTime()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    network.close();
  }

  private synchronized Collection<Node> allAtEnd() {
    closed = true;
    List<Node> all = new ArrayList<>(byAddress.values());
    all.addAll(retired);
    return all;
  }
}
