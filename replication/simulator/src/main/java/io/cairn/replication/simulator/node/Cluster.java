package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.check.ClusterTruth;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The machines of a run, their connections and their metadata quorum. */
public final class Cluster {
  /** The histories that nodes have kept of merged shards. */
  final Map<Integer, ReplicaHistory> merged = new TreeMap<>();

  public final World world;
  public final Parts parts;
  final Environment environment;
  public final ClusterTruth truth;
  public final Authority authority;
  public final Connections connections;
  public final SecondMachine second;

  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final List<Integer> voters;
  private int disks;
  private long starts;
  private long diskReadMicros;

  public Cluster(World world, Parts parts) {
    this(world, parts, new Environment());
  }

  public Cluster(World world, Parts parts, Environment environment) {
    this.environment = environment;
    this.world = world;
    this.parts = parts;
    voters = IntStream.rangeClosed(1, world.shape.voters()).boxed().toList();
    truth = new ClusterTruth(world);
    authority = new Authority(this);
    connections = new Connections(this);
    second = new SecondMachine(this);
    for (int id = 1; id <= world.shape.nodes(); id++) {
      nodes.add(new SimulatedNode(this, id));
    }
  }

  public List<SimulatedNode> nodes() {
    return nodes;
  }

  public SimulatedNode node(int id) {
    return nodes.get(id - 1);
  }

  /** Returns a running node of the liveness mode. */
  public MemberWiring member(int id) {
    return Invariant.checkPresent(memberOrNull(id), "a process");
  }

  public @Nullable MemberWiring memberOrNull(int id) {
    SimulatedProcess process = node(id).processOrNull();
    return process == null ? null : (MemberWiring) process.wiring();
  }

  /** Returns how long all gets so far have had to wait for a disk. */
  public long diskReadMicros() {
    return diskReadMicros;
  }

  void onDiskRead(int micros) {
    diskReadMicros += micros;
  }

  /** Returns the members of the metadata quorum. */
  List<Integer> voters() {
    return voters;
  }

  /** Returns all machines on which processes run. */
  public List<SimulatedNode> machines() {
    SimulatedNode copy = second.runningOrNull();
    return copy == null ? nodes : Stream.concat(nodes.stream(), Stream.of(copy)).toList();
  }

  /** Returns the machine that a client reaches under a node id. */
  public SimulatedNode machine(int id) {
    SimulatedNode copy = second.runningOrNull();
    return copy != null && copy.id() == id && world.chance.coin() ? copy : node(id);
  }

  /** Replaces the machine that has the same node id with the given one. Returns the old machine. */
  SimulatedNode replace(SimulatedNode machine) {
    return nodes.set(machine.id() - 1, machine);
  }

  /** Returns the newest agreed metadata. */
  public ClusterMetadata metadata() {
    return authority.metadata();
  }

  int nextDiskNumber() {
    return disks++;
  }

  long nextIncarnation() {
    return ++starts;
  }

  /**
   * True if the node may lose its disk, or get an old copy of it: each possible ISR of each shard
   * has another intact disk.
   */
  public boolean mayLose(SimulatedNode node) {
    for (ShardMetadata shard : metadata().shards().values()) {
      List<List<IsrMember>> isrs = new ArrayList<>(truth.shard(shard.shard()).possibleIsrs());
      if (shard.pending() != null) {
        isrs.add(onceReplaced(shard.isr(), shard.pending()));
      }
      for (List<IsrMember> isr : isrs) {
        if (isr.stream()
            .noneMatch(member -> member.nodeId() != node.id() && holds(member, shard.shard()))) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * True if the member's node still has that disk, and the disk is neither an old copy nor damaged.
   */
  public boolean holds(IsrMember member, int shard) {
    NodeDisk disk = node(member.nodeId()).disk();
    return member.storeId().equals(disk.storeId)
        && !disk.isOld(shard)
        && disk.isSound(shard)
        && (disk.accepted || !disk.isCopy);
  }

  /**
   * Returns the ISR after the pending membership change. The change may be agreed at the moment the
   * disk is lost.
   */
  private List<IsrMember> onceReplaced(List<IsrMember> isr, PendingMembership pending) {
    List<IsrMember> after = new ArrayList<>(isr);
    after.removeIf(member -> member.nodeId() == pending.removing());
    after.add(new IsrMember(pending.adding(), node(pending.adding()).disk().storeId));
    return after;
  }

  /**
   * True if the node may get an old copy as its disk. No other may have one, because two old copies
   * among three replicas could outvote the newest log.
   */
  public boolean mayGoBack(SimulatedNode node) {
    return mayLose(node)
        && metadata().shards().values().stream()
            .allMatch(shard ->
                nodes.stream()
                    .noneMatch(other ->
                        other != node
                            && shard.involves(other.id())
                            && other.disk().isOld(shard.shard())));
  }
}
