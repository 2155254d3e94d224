package io.cairn.node.quorum;

import io.cairn.node.config.CairnVersion;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.OldCopyException;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingAnswer.Founding;
import io.cairn.peer.v1.FoundingRequest;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.metadata.QuorumFiles;
import io.cairn.replication.metadata.RatisMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how this member of the metadata quorum starts: as a founder, as a new member, or as the
 * member that it was before.
 *
 * <p>A founder starts with no record of earlier votes. So a member may found a quorum only if it
 * was never part of one. An empty disk does not prove that, because it may have been wiped. The
 * member therefore asks all others, which answer from their own disks. If none has started yet, or
 * all that have started list this disk as a founder ({@link FoundingRecord}), it founds the quorum
 * with them. If one has started without this disk, the quorum is older than the disk. Then the
 * controller removes the lost member, this node starts as a joining one, and the controller adds it
 * ({@link QuorumSeat}). (In Kafka, the operator distinguishes these cases when formatting the disk;
 * in etcd, with a setting.)
 *
 * <p>A member whose disk was part of the quorum also asks before it votes again, because the disk
 * may be an old copy that has forgotten votes ({@link NewestStarts}). Together with this member,
 * those that answer must be a majority. Without a majority there is no quorum anyway.
 *
 * <p>Everything runs on the quorum's thread.
 */
final class QuorumFounding {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumFounding.class);
  private static final long AGAIN_MILLIS = 300;
  private static final int ROUNDS_PER_COMPLAINT = 30;
  private static final long ANSWER_SECONDS = 5;

  /** How often a member without a controller asks whether it is still a member. */
  private static final long ALONE_MILLIS = 1_000;

  private static final int ROUNDS_AFTER_REMOVAL = 10;

  private static final long FULL_DISK_MILLIS = 1_000;

  /**
   * Rounds of asking the other members, after which this member starts without the check for an old
   * copy. No answer ever arrives if all configured members have been replaced.
   */
  private static final int ROUNDS_UNCHECKED = 33;

  private final Path directory;
  private final Set<Long> earlierStarts;
  private final NewestStarts newestStarts;
  private final QuorumPeers peers;
  private final RatisMetadata metadata;
  private final QuorumSeat seat;
  private final TakenNodeId taken;
  private final Predicate<Throwable> isFullDisk;
  private final FailStop failStop;
  private final Map<Integer, FoundingAnswer> answers = new TreeMap<>();

  /** The record on disk. */
  private volatile @Nullable FoundingRecord record;

  /** The founding record that still has to be written. A full disk can delay that. */
  private @Nullable FoundingRecord decided;

  private int rounds;

  /** True once a member has answered that the quorum was founded without this disk. */
  private volatile boolean isLate;

  /** The members whose answers confirm that this data directory is not an old copy. */
  private final Set<Integer> checkedBy = new HashSet<>();

  /** True once this member runs and may vote. */
  private boolean begun;

  /**
   * Rounds of {@link #askWhileAlone} since this member was removed from the quorum or ended without
   * a reason; 0 while it runs.
   */
  private int roundsRemoved;

  /** True if the quorum data on this disk is no longer valid and will be set aside. */
  private boolean beginsAnew;

  private volatile @Nullable String damage;

  /**
   * @param earlierStarts incarnations of the earlier processes on this data directory
   * @param newestStarts newest processes of the other nodes, as far as this node knows
   * @param isFullDisk true if a write failed only because the disk is full
   */
  QuorumFounding(
      Path directory,
      Set<Long> earlierStarts,
      NewestStarts newestStarts,
      QuorumPeers peers,
      RatisMetadata metadata,
      Predicate<Throwable> isFullDisk,
      FailStop failStop) {
    this.directory = directory;
    this.earlierStarts = earlierStarts;
    this.newestStarts = newestStarts;
    this.peers = peers;
    this.metadata = metadata;
    this.isFullDisk = isFullDisk;
    this.failStop = failStop;
    seat = new QuorumSeat(peers, metadata);
    taken = new TakenNodeId(peers.hello().getNodeId(), peers.failureTimeoutMillis(), failStop);

    if (!peers.others().isEmpty()) {
      metadata.whenDamaged(findings -> peers.later(() -> onDamaged(findings), 0));
      metadata.whenRemoved(() -> peers.later(() -> roundsRemoved = 1, 0));
    }
  }

  /** Reads the founding record. Starts the member at once if there are no other members to ask. */
  void beginIfKnown() throws IOException {
    FoundingRecord known = FoundingRecord.intactOrNull(directory);
    if (FoundingRecord.hasQuorumData(directory)) {
      // A member with data runs alike whether it has founded or joined.
      known = known == null ? new FoundingRecord(!peers.others().isEmpty(), Map.of()) : known;
    } else if (newestStarts.existed()) {
      damage = directory + " is missing or has lost its data";
      if (peers.others().isEmpty()) {
        throw new IOException(damage + ". " + QuorumFiles.CURE);
      }
      known = new FoundingRecord(true, Map.of()); // written once the old seat is vacated
    } else if (known == null && peers.others().isEmpty()) {
      peers.randomId().note(peers.randomId().ofFounders(List.of()));
      known = new FoundingRecord(false, Map.of());
      known.write(directory);
    }
    record = known;
    if (known != null && peers.others().isEmpty()) {
      run(known);
    }
  }

  private void run(FoundingRecord how) throws IOException {
    begun = true;
    metadata.useId(peers.randomId().get());
    if (how.joined()) {
      metadata.join();
    } else {
      metadata.begin();
    }
    check().forEach(finding -> LOG.warn("The node repairs damaged metadata: {}", finding));
  }

  /**
   * Asks the other members until this node runs as a member. Call it once they can call this node.
   */
  void start() {
    FoundingRecord known = record;
    String lost = damage;
    if (lost != null) {
      peers.later(() -> onDamaged(lost), 0);
    } else if (known == null) {
      LOG.info("This disk has no part of the metadata quorum yet: asks the other members");
      peers.later(this::ask, 0);
    } else if (!begun) {
      peers.later(this::askWhetherOld, 0);
    }
    if (!peers.others().isEmpty()) {
      peers.later(this::askWhileAlone, ALONE_MILLIS);
    }
  }

  private void askWhetherOld() {
    if (begun || beginsAnew || failStop.hasFailed()) {
      return;
    }
    if (rounds++ == ROUNDS_UNCHECKED) {
      LOG.warn("No other member of the metadata quorum answers: this one begins all the same");
      beginAgain();
      return;
    }
    ask((other, answer) -> onChecked(other));
    peers.later(this::askWhetherOld, AGAIN_MILLIS);
  }

  private void onChecked(NodeConfig.Member other) {
    checkedBy.add(other.nodeId());
    if (!begun
        && !beginsAnew
        && !failStop.hasFailed()
        && checkedBy.size() >= peers.others().size() / 2) {
      beginAgain();
    }
  }

  /** Starts the member as a founder or as a joining member, as its {@link FoundingRecord} says. */
  private void beginAgain() {
    FoundingRecord known = Objects.requireNonNull(record);
    try {
      run(known);
    } catch (IOException failed) {
      failStop.fail("The cluster's metadata cannot be opened", failed);
      return;
    }
    if (known.joined()) {
      peers.later(this::takeSeat, 0);
    }
  }

  private void takeSeat() {
    seat.take(() -> !beginsAnew);
  }

  private boolean isOld(FoundingAnswer answer) {
    long newest = answer.getNewestStart();
    return newest != 0
        && newest != peers.hello().getIncarnation()
        && !earlierStarts.contains(newest);
  }

  /**
   * While this node knows no controller, asks the others whether it is still a member. No node
   * calls a member that an operator removed while it was down or out of reach, so it would wait for
   * a controller forever.
   */
  private void askWhileAlone() {
    if (roundsRemoved > 0 && roundsRemoved++ > ROUNDS_AFTER_REMOVAL) {
      failStop.fail(
          "This node can no longer keep the cluster's metadata",
          new IllegalStateException(
              "this node's part in the metadata quorum has ended, and no other node reports"
                  + " that this one was forgotten: see the log above, and start it on an empty data"
                  + " directory if another has its place"));
      return;
    }
    if (isAlone()) {
      ask((other, answer) -> onAnswerWhileAlone(answer));
    }
    peers.later(this::askWhileAlone, ALONE_MILLIS);
  }

  private boolean isAlone() {
    return record != null
        && !beginsAnew
        && (roundsRemoved > 0 || metadata.controllerOrNone() == NodeMetadata.NONE);
  }

  private void onAnswerWhileAlone(FoundingAnswer answer) {
    if (answer.getAskerForgotten() && isAlone()) {
      LOG.warn("The cluster has forgotten this node: it joins again");
      roundsRemoved = 0;
      beginAnew();
    } else if (roundsRemoved > 0 && (answer.getNewestStart() != 0 || !wasRegistered())) {
      // It was removed for a repair, which a crash has interrupted. A disk that was never
      // registered asks as an empty one does: the controller refuses if another has its place.
      seat.maybeVacate(this::onVacated);
    }
  }

  private boolean wasRegistered() {
    return newestStarts.of(peers.hello().getNodeId(), PeerCodec.uuid(peers.hello().getStoreId()))
        != 0;
  }

  /** True if the disk records how it became part of a quorum. Any thread. */
  boolean isFounded() {
    return record != null;
  }

  boolean isLate() {
    return isLate;
  }

  /** True if the disk is that of another founder, or a node's newest. Any thread. */
  boolean knows(IsrMember disk) {
    FoundingRecord known = record;
    return newestStarts.of(disk.nodeId(), disk.storeId()) != 0
        || (known != null && disk.storeId().equals(known.stores().get(disk.nodeId())));
  }

  /** Answers another member's question of how the quorum was founded. Any thread. */
  FoundingAnswer answer(int nodeId, UUID storeId) {
    FoundingRecord known = record;
    Founding founding =
        known == null
            ? Founding.FOUNDING_NOT_BEGUN
            : storeId.equals(known.stores().get(nodeId))
                ? Founding.FOUNDING_WITH_ASKER
                : Founding.FOUNDING_WITHOUT_ASKER;
    return FoundingAnswer.newBuilder()
        .setFounding(founding)
        .setStoreId(peers.hello().getStoreId())
        .setAskerForgotten(metadata.current().forgotten().contains(nodeId))
        .setNewestStart(newestStarts.of(nodeId, storeId))
        .setLevel(metadata.current().level())
        .setRandomId(peers.randomId().get())
        .setNewestLevel(CairnVersion.release().newestLevel())
        .setTakenAt(TakenNodeId.addressOf(nodeId, storeId, metadata))
        .build();
  }

  private void ask() {
    if (record != null || decided != null || failStop.hasFailed()) {
      return;
    }
    taken.onRound(AGAIN_MILLIS);
    if (++rounds % ROUNDS_PER_COMPLAINT == 0) {
      complain();
    }
    answers.clear();
    ask(this::onAnswer);
    peers.later(this::ask, AGAIN_MILLIS);
  }

  private void complain() {
    if (isLate) {
      LOG.warn(
          "The cluster is older than this disk. This node waits for the controller to take it in,"
              + " which needs a majority of the metadata quorum without this node");
    } else {
      LOG.warn(
          "The metadata quorum waits for an answer of {}: a new cluster begins when all its members"
              + " have been started",
          peers.others().stream().filter(m -> !answers.containsKey(m.nodeId())).toList());
    }
  }

  private void ask(BiConsumer<NodeConfig.Member, FoundingAnswer> onAnswer) {
    for (NodeConfig.Member other : peers.others()) {
      peers
          .stub(other, ANSWER_SECONDS)
          .askFounding(
              FoundingRequest.newBuilder().setFrom(peers.helloTo(other)).build(),
              peers.<FoundingAnswer>answer(
                  answer -> {
                    if (!LevelCheck.passes(answer.getLevel(), failStop)) {
                      return;
                    }
                    if (isOld(answer)) {
                      failStop.fail(
                          "The data directory is an old copy",
                          new OldCopyException(peers.hello().getNodeId()));
                    } else {
                      onAnswer.accept(other, answer);
                    }
                  },
                  () -> {}));
    }
  }

  private void onAnswer(NodeConfig.Member other, FoundingAnswer answer) {
    if (record != null || decided != null) {
      return;
    }
    // A disk that has registered may have voted, even if it has lost all record of that.
    switch (answer.getNewestStart() == 0 ? answer.getFounding() : Founding.FOUNDING_WITHOUT_ASKER) {
      case FOUNDING_WITHOUT_ASKER -> {
        isLate = true;
        taken.onAnswer(answer.getTakenAt());
        seat.maybeVacate(this::onVacated);
      }
      case FOUNDING_NOT_BEGUN, FOUNDING_WITH_ASKER -> {
        answers.put(other.nodeId(), answer);
        if (answers.size() == peers.others().size()) {
          found();
        }
      }
      default -> LOG.warn("{} gives an answer that is not understood: upgrade this node", other);
    }
  }

  private void found() {
    Map<Integer, UUID> stores = new TreeMap<>();
    answers.forEach((nodeId, each) -> stores.put(nodeId, PeerCodec.uuid(each.getStoreId())));
    LOG.info("Founds the metadata quorum with nodes {}", stores.keySet());
    decide(new FoundingRecord(false, stores), peers.randomId().ofFounders(answers.values()));
  }

  private void onVacated(String randomId) {
    if ((record == null && decided == null) || beginsAnew || roundsRemoved > 0) {
      beginsAnew = false;
      roundsRemoved = 0;
      LOG.info("The metadata quorum is older than this disk: this node joins it");
      decide(new FoundingRecord(true, Map.of()), randomId);
    }
  }

  private void onDamaged(String findings) {
    damage = findings;
    LOG.warn("This member of the metadata quorum joins it anew, because {}", findings);
    beginAnew();
  }

  /** Returns the damage that keeps this member from voting, or null. Any thread. */
  @Nullable String damageOrNull() {
    return damage;
  }

  /** Rewrites the damaged ones of its files, and names them. Any thread, while the member runs. */
  synchronized List<String> check() {
    List<String> findings = new ArrayList<>(newestStarts.check());
    findings.addAll(Objects.requireNonNull(record).check(directory));
    return findings;
  }

  /**
   * Joins the quorum as a new member. Waits until this node's old membership is removed, because
   * its earlier votes must no longer count.
   */
  private void beginAnew() {
    beginsAnew = true;
    vacateUntilDone();
  }

  private void vacateUntilDone() {
    if (beginsAnew && !failStop.hasFailed()) {
      ask(
          (other, answer) -> {
            if (beginsAnew
                && !failStop.hasFailed()) { // an old copy must not unseat the real member
              seat.maybeVacate(this::onVacated);
            }
          });
      peers.later(this::vacateUntilDone, AGAIN_MILLIS);
    }
  }

  private synchronized void decide(FoundingRecord how, String randomId) {
    decided = how;
    try {
      peers.randomId().note(randomId);
      how.write(directory);
      record = how;
      if (how.joined()) {
        metadata.discard();
      }
      run(how);
    } catch (IOException failed) {
      if (isFullDisk.test(failed)) {
        LOG.warn("The disk of {} is full: the metadata quorum waits for free space", directory);
        peers.later(() -> decide(how, randomId), FULL_DISK_MILLIS);
      } else {
        failStop.fail("The cluster's metadata cannot be opened", failed);
      }
      return;
    }
    damage = null;
    decided = null;
    if (how.joined()) {
      takeSeat();
    } else {
      peers.close();
    }
  }

  void close() {
    peers.close();
  }
}
