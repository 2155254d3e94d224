package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.QuorumView;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.world.Route;
import io.cairn.replication.simulator.world.TcpConnection;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of the metadata quorum in the liveness mode: Raft with pre-vote, check-quorum and
 * leadership transfer, with the timeouts that the product gives Ratis. Its calls travel to the
 * others' metadata ports. An append carries the leader's whole log. Nodes outside the quorum get
 * the appends too, but do not vote.
 */
final class RaftMember implements QuorumView {
  private static final int NONE = NodeMetadata.NONE;
  private static final int ELECTION_MIN_MICROS = 600_000;
  private static final int ELECTION_MAX_MICROS = 2_500_000;
  private static final int HEARTBEAT_MICROS = ELECTION_MIN_MICROS / 2;
  private static final int HAND_OVER_MICROS = 1_000_000;
  private static final int KEEPALIVE_MICROS = 5_000_000;
  private static final int PING_MICROS = 500_000;
  private static final int UNREACHED_MICROS = 3_000_000;

  /** A log, named by its last entry. The members share entries, so a change is applied once. */
  private static final class Entry {
    final @Nullable Entry previous;
    final long index;
    final long term;
    final Runnable onCommitted;

    /** The metadata after this entry; null until it is committed. */
    @Nullable ClusterMetadata metadata;

    Entry(@Nullable Entry previous, long term, Runnable onCommitted) {
      this.previous = previous;
      this.term = term;
      this.onCommitted = onCommitted;
      index = previous == null ? 0 : previous.index + 1;
    }

    boolean isAsNewAs(Entry other) {
      return term != other.term ? term > other.term : index >= other.index;
    }
  }

  /** Another member, as this one sees it. */
  private final class Peer {
    final int id;
    long matchedIndex;
    long acknowledgedMicros;
    long reachedMicros = world.nowMicros();
    private @Nullable TcpConnection connection;

    Peer(int id) {
      this.id = id;
    }

    boolean votes() {
      return id <= world.shape.voters();
    }

    /** The request runs on the other member, and gets the way back for its answer. */
    void call(BiConsumer<RaftMember, Executor> request) {
      if (connection == null || connection.isBroken()) {
        connection = new TcpConnection(world, self, id, Route.Port.METADATA, KEEPALIVE_MICROS);
      }
      TcpConnection used = connection;
      Executor back = answer -> used.reply(() -> process.run(answer));
      used.send(() -> {
        MemberWiring other = cluster.memberOrNull(id);
        if (other != null) {
          other.process.run(() -> request.accept(other.quorum, back));
        }
      });
    }
  }

  private final SimulatedProcess process;
  private final Cluster cluster;
  private final World world;
  private final int self;
  private final int majority;
  private final List<Peer> others = new ArrayList<>();

  /** Those of the others that vote. */
  private final List<Peer> peers;

  private Entry last = new Entry(null, 0, () -> {});
  private Entry committed = last;

  private long term;
  private int votedFor = NONE;
  private int leader = NONE;
  private long leaderHeardMicros;
  private boolean standsAside;

  /** Numbers the rounds of voting, so that late votes do not count. */
  private int ballot;

  private int votes;
  private long electionDueMicros;
  private long heartbeatDueMicros;
  private long handOverDueMicros;
  private long pingDueMicros;

  RaftMember(SimulatedProcess process) {
    this.process = process;
    cluster = process.cluster;
    world = process.world;
    self = process.nodeId();
    majority = ShardMetadata.majority(world.shape.voters());
    for (int id = 1; id <= world.shape.nodes(); id++) {
      if (id != self) {
        others.add(new Peer(id));
      }
    }
    peers = others.stream().filter(Peer::votes).toList();
    electionDueMicros = world.nowMicros() + ELECTION_MAX_MICROS;
    RaftMember before = process.node().lastRaftMember;
    process.node().lastRaftMember = this;
    if (before != null) {
      term = before.term;
      votedFor = before.votedFor;
      last = before.last;
      follow(term, NONE);
    }
  }

  @Override
  public boolean isController() {
    return leader == self && committed.term == term;
  }

  @Override
  public int controllerOrNone() {
    return leader;
  }

  @Override
  public ClusterMetadata current() {
    return committed.metadata == null ? ClusterMetadata.empty() : committed.metadata;
  }

  @Override
  public List<Integer> memberIds() {
    return cluster.voters();
  }

  @Override
  public boolean isVoting() {
    return self <= world.shape.voters();
  }

  @Override
  public Set<Integer> unreachedMembers() {
    Set<Integer> unreached = new TreeSet<>();
    for (Peer peer : peers) {
      if (isVoting() && world.nowMicros() - peer.reachedMicros > UNREACHED_MICROS) {
        unreached.add(peer.id);
      }
    }
    return unreached;
  }

  private Peer peer(int id) {
    return others.get(id < self ? id - 1 : id - 2);
  }

  @Override
  public void standAside(boolean aside) {
    standsAside = aside;
  }

  void tick() {
    if (!isVoting()) {
      return;
    }
    long now = world.nowMicros();
    if (now >= pingDueMicros) {
      pingDueMicros = now + PING_MICROS;
      for (Peer peer : peers) {
        peer.call((other, back) -> back.execute(() -> peer.reachedMicros = world.nowMicros()));
      }
    }
    if (leader == self) {
      lead(now);
    } else if (now >= electionDueMicros) {
      askForVotes(true);
    }
  }

  private void lead(long now) {
    List<Peer> answering = new ArrayList<>(peers);
    answering.removeIf(peer -> now - peer.acknowledgedMicros >= ELECTION_MAX_MICROS);
    if (1 + answering.size() < majority) {
      follow(term, NONE);
      return;
    }
    if (now >= heartbeatDueMicros) {
      replicate();
    }
    if (standsAside && now >= handOverDueMicros && answering.size() >= majority) {
      handOverDueMicros = now + HAND_OVER_MICROS;
      answering.sort(Comparator.comparingLong(peer -> -peer.matchedIndex));
      handOver(answering);
    }
  }

  // Elections

  /** Asks one follower after the other until one campaigns. */
  private void handOver(List<Peer> successors) {
    if (leader == self && !successors.isEmpty()) {
      successors
          .getFirst()
          .call((other, back) -> {
            if (other.leader != self || !other.maybeCampaign()) {
              back.execute(() -> handOver(successors.subList(1, successors.size())));
            }
          });
    }
  }

  @Override
  public void campaign() {
    maybeCampaign();
  }

  /** Stands for election without a pre-vote. Returns false if this member leads or stands aside. */
  private boolean maybeCampaign() {
    if (standsAside || leader == self || !isVoting()) {
      return false;
    }
    askForVotes(false);
    return true;
  }

  private void askForVotes(boolean isPreVote) {
    follow(isPreVote ? term : term + 1, NONE);
    votedFor = isPreVote ? votedFor : self;
    votes = 1;
    int asked = ballot;
    long inTerm = term;
    Entry log = last;
    for (Peer peer : peers) {
      peer.call((other, back) -> {
        boolean granted = isPreVote ? other.wouldVote(log) : other.vote(self, inTerm, log);
        long theirs = other.term;
        back.execute(() -> {
          onTerm(theirs);
          if (granted && asked == ballot && ++votes == majority) {
            onMajority(isPreVote);
          }
        });
      });
    }
  }

  private boolean wouldVote(Entry log) {
    boolean hasLeader =
        leader == self
            || (leader != NONE && world.nowMicros() - leaderHeardMicros < ELECTION_MIN_MICROS);
    return !hasLeader && log.isAsNewAs(last);
  }

  private boolean vote(int candidate, long inTerm, Entry log) {
    onTerm(inTerm);
    if (inTerm < term || votedFor != NONE || leader != NONE || !log.isAsNewAs(last)) {
      return false;
    }
    votedFor = candidate;
    follow(term, NONE);
    return true;
  }

  private void onMajority(boolean isPreVote) {
    if (isPreVote) {
      askForVotes(false);
      return;
    }
    process.log(() -> "leads the quorum in term " + term);
    leader = self;
    for (Peer peer : peers) {
      peer.matchedIndex = 0;
      peer.acknowledgedMicros = world.nowMicros();
    }
    append(() -> {});
  }

  private void onTerm(long seen) {
    if (seen > term) {
      follow(seen, NONE);
    }
  }

  private void follow(long newTerm, int newLeader) {
    votedFor = newTerm > term ? NONE : votedFor;
    term = newTerm;
    leader = newLeader;
    ballot++;
    leaderHeardMicros = world.nowMicros();
    electionDueMicros =
        world.nowMicros() + world.chance.between(ELECTION_MIN_MICROS, ELECTION_MAX_MICROS);
  }

  // The log

  /** Sends a change to the leader, or to any member if none is known. It may get no answer. */
  void propose(MetadataChange change, Consumer<ChangeResult> onAnswer) {
    if (leader == self) {
      append(() -> onAnswer.accept(cluster.authority.commit(change)));
      return;
    }
    Peer asked = leader == NONE ? world.chance.pick(peers) : peer(leader);
    asked.call((other, back) -> {
      if (other.leader == other.self) {
        other.propose(change, result -> back.execute(() -> onAnswer.accept(result)));
      }
    });
  }

  private void append(Runnable onCommitted) {
    last = new Entry(last, term, onCommitted);
    replicate();
  }

  private void replicate() {
    heartbeatDueMicros = world.nowMicros() + HEARTBEAT_MICROS;
    Entry log = last;
    Entry commit = committed;
    for (Peer peer : others) {
      peer.call((other, back) -> {
        long theirs = other.onAppend(self, log, commit);
        back.execute(() -> onAcknowledged(peer, log, theirs));
      });
    }
  }

  /** Returns this member's term. A leader's last entry is always of its own term. */
  private long onAppend(int from, Entry log, Entry commit) {
    if (log.term >= term) {
      follow(log.term, from);
      last = log;
      learn(commit);
    }
    return term;
  }

  private void onAcknowledged(Peer from, Entry log, long theirTerm) {
    onTerm(theirTerm);
    if (leader != self || log.term != term) {
      return;
    }
    from.acknowledgedMicros = world.nowMicros();
    from.matchedIndex = log.index;
    if (log.index > committed.index
        && 1 + peers.stream().filter(peer -> peer.matchedIndex >= log.index).count() >= majority) {
      commit(log);
      learn(log);
      replicate();
    }
  }

  private void commit(Entry log) {
    Deque<Entry> open = new ArrayDeque<>();
    for (Entry entry = log; entry != null && entry.metadata == null; entry = entry.previous) {
      open.push(entry);
    }
    for (Entry entry : open) {
      entry.onCommitted.run();
      entry.metadata = cluster.metadata();
    }
  }

  private void learn(Entry commit) {
    if (commit.index > committed.index) {
      committed = commit;
      process.onMetadata(Invariant.checkPresent(commit.metadata, "a committed entry"));
    }
  }
}
