package io.cairn.node.quorum;

import io.cairn.node.config.CairnVersion;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.OldCopyException;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingAnswer.Founding;
import io.cairn.peer.v1.SeatAnswer;
import io.cairn.peer.v1.SeatRequest;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.quorum.FoundingRecord;
import io.cairn.replication.core.quorum.MemberAnswer;
import io.cairn.replication.core.quorum.MemberHost;
import io.cairn.replication.core.quorum.MemberLifecycle;
import io.cairn.replication.core.quorum.MemberState;
import io.cairn.replication.metadata.QuorumFiles;
import io.cairn.replication.metadata.RatisMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings this member into the metadata quorum. It founds the quorum of a new cluster, restarts Raft
 * on an intact data directory (a <i>disk</i>), or rejoins after the disk was lost or damaged.
 *
 * <p>Raft is safe only if no member forgets a vote or a log entry. So a member first asks the
 * others what they know about its disk ({@link #ask}, {@link #answer}). A member whose disk may
 * have forgotten something has its <i>seat</i>, its entry in Raft's configuration, vacated by the
 * controller, and then takes a new seat as a new member. Before Raft starts, the member writes a
 * {@link FoundingRecord}, which says whether the disk has founded the quorum, and with which other
 * disks, or has joined it.
 *
 * <p>{@link MemberLifecycle} makes the decisions. This class runs it on the quorum's thread, and
 * carries out its effects with files, gRPC calls and Ratis.
 */
final class QuorumBootstrap implements MemberHost {

  private static final Logger LOG = LoggerFactory.getLogger(QuorumBootstrap.class);

  private static final long ANSWER_MILLIS = 5_000;

  /** Long, because adding a member waits until that member has caught up. */
  private static final long SEAT_MILLIS = 20_000;

  private static final String CANNOT_KEEP = "This node can no longer keep the cluster's metadata";

  private interface DiskStep {
    void run() throws IOException;
  }

  private final Path directory;
  private final KnownIncarnations knownIncarnations;
  private final QuorumPeers peers;
  private final RatisMetadata metadata;
  private final Predicate<Throwable> isFullDisk;
  private final FailStop failStop;
  private final MemberLifecycle lifecycle;

  /** Why this disk must not vote, in words for the operator; null again once Raft has started. */
  private volatile @Nullable String damage;

  /**
   * @param earlierStarts incarnations of the earlier processes on this data directory
   * @param knownIncarnations newest processes of the other nodes, as far as this node knows
   * @param isFullDisk true if a write failed only because the disk is full
   */
  QuorumBootstrap(
      Path directory,
      Set<Long> earlierStarts,
      KnownIncarnations knownIncarnations,
      QuorumPeers peers,
      RatisMetadata metadata,
      Predicate<Throwable> isFullDisk,
      FailStop failStop)
      throws IOException {
    this.directory = directory;
    this.knownIncarnations = knownIncarnations;
    this.peers = peers;
    this.metadata = metadata;
    this.isFullDisk = isFullDisk;
    this.failStop = failStop;
    Set<Long> starts = new HashSet<>(earlierStarts);
    starts.add(peers.hello().getIncarnation());
    MemberLifecycle.Disk disk =
        new MemberLifecycle.Disk(
            FoundingFile.intactOrNull(directory),
            FoundingFile.hasQuorumData(directory),
            knownIncarnations.existed(),
            knownIncarnations.registeredVersion(
                peers.self().nodeId(), PeerCodec.uuid(peers.hello().getStoreId())),
            starts);
    damage = disk.hasLostRaftFiles() ? directory + " is missing or has lost its data" : null;
    List<Integer> others = peers.others().stream().map(NodeConfig.Member::nodeId).toList();
    lifecycle = new MemberLifecycle(others, disk, peers.failureTimeoutMillis(), this);
  }

  /** Starts the member at once if there are no other members to ask. */
  synchronized void beginIfAlone() throws IOException {
    if (!peers.others().isEmpty()) {
      return;
    }
    if (damage != null) {
      throw new IOException(damage + ". " + QuorumFiles.CURE);
    }
    try {
      lifecycle.tick();
    } catch (UncheckedIOException failed) {
      throw Objects.requireNonNull(failed.getCause());
    }
  }

  /** Begins to ask the other members. Call it once they can call this node. */
  void start() {
    if (peers.others().isEmpty()) {
      return;
    }
    metadata.whenDamaged(findings -> peers.later(() -> onDamaged(findings), 0));
    metadata.whenRemoved(() -> peers.later(() -> input(lifecycle::onRemoved), 0));
    String lost = damage;
    if (lost != null) {
      peers.later(() -> onDamaged(lost), 0);
    } else if (!isFounded()) {
      LOG.info("This disk has no part of the metadata quorum yet: asks the other members");
    }
    peers.later(this::tick, 0);
  }

  private void tick() {
    input(lifecycle::tick);
    peers.later(this::tick, MemberLifecycle.TICK_MILLIS);
  }

  private void onDamaged(String findings) {
    damage = findings;
    LOG.warn("This member of the metadata quorum joins it anew, because {}", findings);
    input(lifecycle::onDamaged);
  }

  /**
   * Feeds an input to the lifecycle, and stops the node if that throws. The timer would swallow the
   * exception, and leave the member halfway through a step.
   */
  private synchronized void input(Runnable input) {
    try {
      if (!failStop.hasFailed()) {
        input.run();
      }
    } catch (UncheckedIOException failed) {
      failStop.fail(
          "The cluster's metadata cannot be opened", Objects.requireNonNull(failed.getCause()));
    } catch (RuntimeException | Invariant.Violation failed) {
      failStop.fail(CANNOT_KEEP, failed);
    }
  }

  void close() {
    peers.close();
  }

  // For any thread

  /** True if the disk records how it became part of a quorum. */
  boolean isFounded() {
    return lifecycle.recordOrNull() != null;
  }

  /** True if this process began on an empty disk, in a cluster that existed before. */
  boolean isLate() {
    return lifecycle.isLate();
  }

  /**
   * True if this member has founded the quorum together with that disk, or knows it as the disk of
   * a node's newest process.
   */
  boolean knows(IsrMember disk) {
    return knownIncarnations.of(disk.nodeId(), disk.storeId()) != 0
        || lifecycle.foundingFor(disk) == MemberAnswer.Founding.WITH_ASKER;
  }

  /** Returns the damage that keeps this member from voting, or null. */
  @Nullable String damageOrNull() {
    return damage;
  }

  /**
   * Rewrites damaged files, and returns a sentence for each. Call it only while the member runs.
   */
  synchronized List<String> check() {
    List<String> findings = new ArrayList<>(knownIncarnations.check());
    findings.addAll(
        FoundingFile.check(Objects.requireNonNull(lifecycle.recordOrNull()), directory));
    return findings;
  }

  /**
   * Answers another member's {@link #ask}, given the asker's node id and disk. The asker learns:
   *
   * <ul>
   *   <li>whether this member has not begun yet, has founded the quorum together with that disk, or
   *       has begun without it. An empty disk may be a founder only in the first two cases.
   *   <li>the newest process known on that disk, and whether the node has had another disk. These
   *       reveal an old copy of a disk, and a disk that was replaced.
   *   <li>whether an operator has removed the asker's node from the cluster (<i>forgotten</i> it).
   *   <li>the address of a <i>rival</i>: a running process with its node id and another disk.
   *   <li>the version of the metadata at which each node has registered, from which {@link
   *       ForkCheck} tells whether the two members have different histories of the metadata.
   * </ul>
   */
  FoundingAnswer answer(int nodeId, UUID storeId) {
    NodeMetadata rival = QuorumReconfiguration.rivalOrNull(nodeId, storeId, metadata.current());
    return FoundingAnswer.newBuilder()
        .setFounding(
            switch (lifecycle.foundingFor(new IsrMember(nodeId, storeId))) {
              case NOT_BEGUN -> Founding.FOUNDING_NOT_BEGUN;
              case WITH_ASKER -> Founding.FOUNDING_WITH_ASKER;
              case WITHOUT_ASKER -> Founding.FOUNDING_WITHOUT_ASKER;
            })
        .setStoreId(peers.hello().getStoreId())
        .setAskerForgotten(metadata.current().forgotten().contains(nodeId))
        .setNewestStart(knownIncarnations.of(nodeId, storeId))
        .setReplacedVersion(knownIncarnations.replacedVersion(nodeId, storeId))
        .putAllRegisteredVersions(ForkCheck.registeredVersions(metadata.current()))
        .setStarting(!metadata.isVoting())
        .setLevel(metadata.current().level())
        .setRandomId(peers.randomId().get())
        .setNewestLevel(CairnVersion.release().newestLevel())
        .setTakenAt(rival != null && knowsController() ? rival.peerAddress() : "")
        .build();
  }

  // Calls

  @Override
  public void ask(int nodeId) {
    NodeConfig.Member other = peers.other(nodeId);
    peers.askFounding(other, ANSWER_MILLIS, answer -> onAnswer(other, answer), () -> {});
  }

  private void onAnswer(NodeConfig.Member other, FoundingAnswer answer) {
    if (!LevelCheck.passes(answer.getLevel(), failStop)) {
      return;
    }
    MemberAnswer.Founding founding =
        switch (answer.getFounding()) {
          case FOUNDING_NOT_BEGUN -> MemberAnswer.Founding.NOT_BEGUN;
          case FOUNDING_WITH_ASKER -> MemberAnswer.Founding.WITH_ASKER;
          case FOUNDING_WITHOUT_ASKER -> MemberAnswer.Founding.WITHOUT_ASKER;
          case FOUNDING_UNSPECIFIED, UNRECOGNIZED -> null;
        };
    if (founding == null) {
      LOG.warn("{} gives an answer that is not understood: upgrade this node", other);
      return;
    }
    MemberAnswer decoded =
        new MemberAnswer(
            new IsrMember(other.nodeId(), PeerCodec.uuid(answer.getStoreId())),
            founding,
            answer.getAskerForgotten(),
            answer.getNewestStart(),
            answer.getReplacedVersion(),
            answer.getTakenAt(),
            answer.getRandomId(),
            answer.getNewestLevel());
    input(() -> lifecycle.onAnswer(decoded));
  }

  /**
   * Asks a member to remove this one from Raft's configuration. Only the controller agrees.
   *
   * @param round numbers the requests, so that the lifecycle can ignore the answer to an earlier
   *     one
   */
  @Override
  public void vacateSeat(int nodeId, long round) {
    NodeConfig.Member other = peers.other(nodeId);
    SeatRequest request = SeatRequest.newBuilder().setFrom(peers.helloTo(other)).build();
    peers.<SeatAnswer>call(
        other,
        SEAT_MILLIS,
        (stub, answer) -> stub.vacateSeat(request, answer),
        vacated -> input(() -> lifecycle.onVacated(round, vacated.getRandomId())),
        () -> input(() -> lifecycle.onNotVacated(round)));
  }

  @Override
  public void takeSeat(int nodeId) {
    NodeConfig.Member other = peers.other(nodeId);
    SeatRequest request =
        SeatRequest.newBuilder()
            .setFrom(peers.helloTo(other))
            .setHost(peers.self().peer().host())
            .setPort(peers.self().metadataPort())
            .build();
    peers.<SeatAnswer>call(
        other,
        SEAT_MILLIS,
        (stub, answer) -> stub.takeSeat(request, answer),
        taken -> {},
        () -> {});
  }

  // Files and Ratis

  @Override
  public boolean write(FoundingRecord record, String randomId) {
    return attempt(() -> {
      peers.randomId().note(randomId);
      FoundingFile.write(record, directory);
      if (record.joined()) {
        LOG.info("The metadata quorum is older than this disk: this node joins it");
      } else if (!record.stores().isEmpty()) {
        LOG.info(
            "Founds the metadata quorum with nodes {}", new TreeSet<>(record.stores().keySet()));
      }
    });
  }

  @Override
  public boolean discardRaft() {
    return attempt(metadata::discard);
  }

  @Override
  public boolean startRaft(boolean joins) {
    metadata.useId(peers.randomId().get());
    if (!attempt(joins ? metadata::join : metadata::begin)) {
      return false;
    }
    damage = null;
    check().forEach(finding -> LOG.warn("The node repairs damaged metadata: {}", finding));
    return true;
  }

  /** Runs a step. Returns false if the disk is full and the member can wait for space. */
  private boolean attempt(DiskStep step) {
    try {
      step.run();
      return true;
    } catch (IOException failed) {
      if (peers.others().isEmpty() || !isFullDisk.test(failed)) {
        throw new UncheckedIOException(failed);
      }
      LOG.warn("The disk of {} is full: the metadata quorum waits for free space", directory);
      return false;
    }
  }

  @Override
  public boolean hasSeat() {
    return metadata.memberIds().contains(peers.self().nodeId());
  }

  @Override
  public boolean knowsController() {
    return metadata.controllerOrNone() != NodeMetadata.NONE;
  }

  @Override
  public boolean wasRegistered() {
    return knownIncarnations.of(peers.self().nodeId(), PeerCodec.uuid(peers.hello().getStoreId()))
        != 0;
  }

  @Override
  public String idOfFounders(Collection<MemberAnswer> answers) {
    return peers.randomId().ofFounders(answers);
  }

  // Messages for the operator

  @Override
  public void onTransition(MemberState from, MemberState to) {
    LOG.debug("This member of the metadata quorum goes from {} to {}", from, to);
    if (from == MemberState.JOINING && to == MemberState.SEATED) {
      LOG.info("This node is a member of the metadata quorum");
    } else if (to == MemberState.RECORDING) {
      // Cancels the calls under way. A late request to vacate would remove this member's next seat.
      peers.close();
    }
  }

  @Override
  public void report(Notice notice, String detail) {
    if (notice == Notice.REPLACED) {
      damage = "this node has since run on another data directory, whose votes this one lacks";
    }
    LOG.warn(
        switch (notice) {
          case WAITS_FOR_FOUNDERS ->
              "The metadata quorum waits for an answer of the nodes "
                  + detail
                  + " among "
                  + peers.others()
                  + ": a new cluster begins when all its members have been started";
          case WAITS_FOR_CONTROLLER ->
              "The cluster is older than this disk. This node waits for the controller to take it"
                  + " in, which needs a majority of the metadata quorum without this node";
          case WAITS_FOR_RIVAL ->
              "The "
                  + taken(detail)
                  + ", or did until a moment ago. This node waits for it to end.";
          case STARTS_UNCHECKED ->
              "Too few members of the metadata quorum answer: this one begins all the same";
          case REPLACED -> "This member of the metadata quorum joins it anew, because " + damage;
          case FORGOTTEN -> "The cluster has forgotten this node: it joins again";
        });
  }

  @Override
  public void stop(Stop reason, String detail) {
    switch (reason) {
      case OLD_COPY ->
          failStop.fail(
              "The data directory is an old copy", new OldCopyException(peers.self().nodeId()));
      case NODE_ID_TAKEN ->
          failStop.fail(
              "The node cannot join its cluster",
              new IllegalStateException(
                  taken(detail)
                      + " with another data directory. Give this node a node-id of its own, or stop"
                      + " that node first if this one replaces it"));
      case SEAT_LOST ->
          failStop.fail(
              CANNOT_KEEP,
              new IllegalStateException(
                  "this node's part in the metadata quorum has ended, and no other node reports"
                      + " that this one was forgotten: see the log above, and start it on an empty"
                      + " data directory if another has its place"));
    }
  }

  private String taken(String address) {
    int nodeId = peers.self().nodeId();
    return "node-id " + nodeId + " is taken: node " + nodeId + " runs at " + address;
  }
}
