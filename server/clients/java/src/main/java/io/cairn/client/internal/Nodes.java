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
 * requests that any node can answer, until it fails and the next in turn takes its place.
 * Thread-safe.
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
   * The preferred node for reads that any replica answers. It does not follow {@link #preferred},
   * which the search for a leader moves through all nodes, hung ones too.
   */
  private volatile Node reader;

  /** The nodes that take turns as the preferred node, in that order. */
  private volatile List<Node> candidates;

  private final Map<String, Node> byAddress = new HashMap<>(); // guarded by this
  private final Map<Integer, Seed> seedsByNodeId = new HashMap<>(); // guarded by this

  /** Nodes that have left the cluster, and may still be finishing their calls. */
  private final Set<Node> retired = new LinkedHashSet<>(); // guarded by this

  private boolean closed; // guarded by this

  /** A seed whose address differs from the {@code address} that the cluster lists for that node. */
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
   * Moves on to the next node that has answered since {@code nanos}, if there is one, unless the
   * preferred node has answered itself.
   *
   * @param timedOut counts as silent in any case, because it may have answered just before it fell
   *     silent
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

  /** A node has failed, and not just for lack of a quorum, so reads go to the next one. */
  synchronized void leaveAsReplica(Node node) {
    nearest.onFailed(node);
    if (reader.equals(node)) {
      reader = candidates.get((candidates.indexOf(node) + 1) % candidates.size());
    }
  }

  /**
   * If this node is the preferred one, prefers the next node instead.
   *
   * @param avoided nodes that are chosen only if there is no other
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
    if (from.forwards()) { // it stands for all nodes, until another seed describes the cluster
      return Maps.toMap(addresses.keySet(), id -> from);
    }
    List<Node> left = new ArrayList<>();
    Map<Integer, Node> members = adopt(addresses, from, fromId, left);
    left.forEach(Node::retire); // without the lock, because retiring may run callbacks of calls
    return members;
  }

  private synchronized Map<Integer, Node> adopt(
      Map<Integer, String> addresses, Node from, int fromId, List<Node> left) {
    Node here = embedded;
    if (here != null) {
      int id = here.embeddedId();
      seedsByNodeId.put(id, new Seed(here, addresses.getOrDefault(id, "")));
    } else if (fromId != 0 && seeds.contains(from) && !addresses.containsValue(from.name())) {
      // A seed's address may reach several nodes in turn.
      seedsByNodeId.values().removeIf(seed -> seed.node.equals(from));
      seedsByNodeId.put(fromId, new Seed(from, addresses.getOrDefault(fromId, "")));
    }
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
