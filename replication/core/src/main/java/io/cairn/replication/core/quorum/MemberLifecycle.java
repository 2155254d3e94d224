package io.cairn.replication.core.quorum;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.quorum.MemberAnswer.Founding;
import io.cairn.replication.core.quorum.MemberHost.Notice;
import io.cairn.replication.core.quorum.MemberHost.Stop;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a member of the metadata quorum may run Raft, and with which files. It moves through
 * the {@link MemberState}s by asking the other members what they know about this disk, and leaves
 * all I/O to the {@link MemberHost}.
 *
 * <p>Raft is safe only if no member forgets a vote or an entry. So a disk that may have forgotten
 * one, because it is empty, damaged or was replaced, must lose its <i>seat</i>, its entry in Raft's
 * configuration, before it starts. It asks the controller to <i>vacate</i> the seat, and then joins
 * as a new member. The only exception is a new cluster: an empty disk founds the quorum if every
 * other member either has not begun, or has begun with this very disk. (In Kafka, the operator
 * distinguishes these cases when formatting the disk; in etcd, with a setting.)
 *
 * <p>A start usually takes one of three paths:
 *
 * <ul>
 *   <li>In a new cluster, an empty disk is DISCOVERING until all other members consent, then
 *       RECORDING while it saves that decision in a {@link FoundingRecord}, and then SEATED.
 *   <li>In an existing cluster, an empty disk is DISCOVERING until the controller (the Raft leader)
 *       has vacated its seat, then RECORDING, JOINING and SEATED. A damaged disk takes the same
 *       path, but begins with VACATING.
 *   <li>After an ordinary restart, the member is CHECKING until a majority has answered, and then
 *       starts Raft. If an answer names a start of this node that the disk does not remember, the
 *       disk is an <i>old copy</i>, such as a restored snapshot, and the node stops.
 * </ul>
 *
 * <p>A disk is <i>registered</i> once the cluster metadata names it as its node's disk. A node is
 * <i>forgotten</i> if an operator has told the cluster to forget it. A <i>rival</i> is another
 * process that runs with this node's id, but on another disk.
 *
 * <p>Time is counted in ticks, so a pause of the process does not count. One thread gives the
 * inputs; any thread may call the methods that say so.
 */
public final class MemberLifecycle {

  public static final long TICK_MILLIS = 300;

  /**
   * After this many ticks without a majority of answers, a member starts without the check for an
   * old copy. It cannot wait for ever, because all configured members may have been replaced, and
   * then no answer ever arrives.
   */
  public static final int UNCHECKED_TICKS = 33;

  /**
   * Founding needs an answer of every member. If one stays silent for this long after the others
   * have founded the quorum, this member joins instead.
   */
  private static final int FOUNDER_TICKS = 33;

  /** A member that was removed from the quorum stops unless it may join again within this time. */
  private static final int REMOVED_TICKS = 33;

  private static final int TICKS_PER_RETRY = 3;
  private static final int TICKS_PER_COMPLAINT = 30;

  /**
   * How many failure timeouts to wait for another process with this node id. After a lost disk, the
   * node's previous process looks like such a rival until it counts as failed.
   */
  private static final int RIVAL_TIMEOUTS = 10;

  /**
   * The state of the data directory when the process starts.
   *
   * @param record how this disk became part of the quorum; null if that file is absent or damaged
   * @param hasTakenPart true if a file outside the quorum's folder shows that Raft has run here
   * @param registeredVersion a version of the metadata that names this disk; 0 if none is known
   * @param starts the incarnations (the random ids drawn at each start) of all processes that have
   *     run on this directory, including this one
   */
  public record Disk(
      @Nullable FoundingRecord record,
      boolean hasRaftFiles,
      boolean hasTakenPart,
      long registeredVersion,
      Set<Long> starts) {

    public boolean hasLostRaftFiles() {
      return hasTakenPart && !hasRaftFiles;
    }
  }

  /** The decision to found or to join the quorum, which must be on disk before Raft starts. */
  private record Decision(FoundingRecord record, String randomId) {}

  private final List<Integer> others;
  private final Set<Long> starts;
  private final long registeredVersion;
  private final long rivalPatienceTicks;
  private final MemberHost host;

  private MemberState state;

  /** The ticks since the state was entered. */
  private long ticks;

  /**
   * The favourable answers, by node id. While DISCOVERING, these are the answers of the current
   * tick that allow founding. While CHECKING, they are the answers that have found nothing wrong
   * with this disk.
   */
  private final Map<Integer, MemberAnswer> consents = new TreeMap<>();

  /**
   * The number of the current requests to vacate, which go to all other members at once. Every
   * change of state raises it too. An answer with an older number is ignored, because it may be
   * about an earlier seat.
   */
  private long vacateRound;

  /**
   * The requests of the current {@link #vacateRound} that have not failed yet. The next round
   * begins only when all have.
   */
  private int unansweredVacates;

  /** True from a start of Raft until its files are discarded. */
  private boolean mayRunRaft;

  /** The address of another process with this node id, if an answer in this tick has named one. */
  private String rival = "";

  /** The number of ticks in which an answer has named a {@link #rival}. */
  private long rivalTicks;

  /** The first tick at which a member answered that it has founded the quorum with this disk. */
  private long othersFoundedTick = Long.MAX_VALUE;

  private @Nullable Decision decision;
  private volatile @Nullable FoundingRecord record;
  private volatile boolean isLate;

  /**
   * @param others the node ids of the other configured members
   */
  public MemberLifecycle(
      List<Integer> others, Disk disk, long failureTimeoutMillis, MemberHost host) {
    this.others = List.copyOf(others);
    this.host = host;
    starts = disk.starts();
    registeredVersion = disk.registeredVersion();
    rivalPatienceTicks = RIVAL_TIMEOUTS * failureTimeoutMillis / TICK_MILLIS;
    if (disk.hasLostRaftFiles()) {
      record = FoundingRecord.JOINED; // written once the old seat is vacated
      state = MemberState.VACATING;
    } else if (disk.record() == null && disk.hasRaftFiles()) {
      // A member that has files runs the same way whether it founded the quorum or joined it.
      record = new FoundingRecord(!others.isEmpty(), Map.of());
      state = MemberState.CHECKING;
    } else {
      record = disk.record();
      state = record == null ? MemberState.DISCOVERING : MemberState.CHECKING;
    }
  }

  public MemberState state() {
    return state;
  }

  /**
   * Returns how this disk became part of the quorum; null if it has not. May be called from any
   * thread.
   */
  public @Nullable FoundingRecord recordOrNull() {
    return record;
  }

  /**
   * True if this process began on an empty disk, in a cluster that existed before. May be called
   * from any thread.
   */
  public boolean isLate() {
    return isLate;
  }

  /**
   * Returns what to answer a member that asks about its disk: that this member has neither founded
   * nor joined the quorum yet, that it has founded the quorum together with that very disk, or that
   * it has begun without that disk. May be called from any thread.
   */
  public Founding foundingFor(IsrMember asker) {
    FoundingRecord known = record;
    if (known == null) {
      return Founding.NOT_BEGUN;
    }
    return asker.storeId().equals(known.stores().get(asker.nodeId()))
        ? Founding.WITH_ASKER
        : Founding.WITHOUT_ASKER;
  }

  /** Call it every {@link #TICK_MILLIS}. The only member of a quorum starts in its first tick. */
  public void tick() {
    waitForRival();
    boolean retries = ++ticks % TICKS_PER_RETRY == 0;
    switch (state) {
      case DISCOVERING -> {
        maybeComplain();
        consents.clear();
        askAll();
        maybeFound();
      }
      case CHECKING -> {
        if (ticks > UNCHECKED_TICKS) {
          host.report(Notice.STARTS_UNCHECKED, "");
          start();
        } else {
          askAll();
          maybeResume();
        }
      }
      case VACATING -> askAll();
      case RECORDING -> {
        if (retries) {
          recordAndStart();
        }
      }
      case JOINING, SEATED -> {
        if (retries) {
          keepSeat();
        }
      }
      case REMOVED -> {
        if (ticks > REMOVED_TICKS) {
          stop(Stop.SEAT_LOST, "");
        } else if (retries) {
          askAll();
        }
      }
      case STOPPED -> {}
    }
  }

  public void onAnswer(MemberAnswer answer) {
    if (answer.newestStart() != 0 && !starts.contains(answer.newestStart())) {
      stop(Stop.OLD_COPY, "");
    }
    switch (state) {
      case DISCOVERING -> discover(answer);
      case CHECKING -> check(answer);
      // Vacate only after an answer has passed the check above, because an old copy must not take
      // the seat away from the real member.
      case VACATING -> {
        noteRival(answer);
        maybeVacate();
      }
      case SEATED -> {
        if (answer.isForgotten() && !host.knowsController()) {
          onForgotten();
        }
      }
      case REMOVED -> {
        if (answer.isForgotten()) {
          onForgotten();
        } else if (answer.newestStart() != 0 || !host.wasRegistered()) {
          // The other member still knows this disk, so the seat was vacated for a repair, which a
          // crash has interrupted. Or this disk was never registered, and asks as an empty one
          // does: the controller refuses if another disk has its place.
          maybeVacate();
        }
      }
      // An answer that this node is forgotten is ignored here. The node counts as forgotten until
      // it registers, for which it must first finish joining.
      case RECORDING, JOINING, STOPPED -> {}
    }
  }

  /** The controller confirms that this member has no seat. */
  public void onVacated(long round, String randomId) {
    if (round == vacateRound) {
      decide(FoundingRecord.JOINED, randomId);
    }
  }

  /** A request to vacate was refused, or got no answer in time. */
  public void onNotVacated(long round) {
    if (round == vacateRound) {
      unansweredVacates--;
    }
  }

  /** Raft does not run, because its files have lost a vote or an entry. */
  public void onDamaged() {
    if (state.leadsTo(MemberState.VACATING)) {
      enter(MemberState.VACATING);
    }
  }

  /** Raft has ended without a failure, as it does when its member was removed. */
  public void onRemoved() {
    if (state.leadsTo(MemberState.REMOVED)) {
      enter(MemberState.REMOVED);
    }
  }

  // An empty disk

  private void discover(MemberAnswer answer) {
    if (answer.forbidsFounding()) {
      isLate = true;
      noteRival(answer);
      maybeVacate();
    } else {
      consents.put(answer.from().nodeId(), answer);
      maybeFound();
    }
    if (state == MemberState.DISCOVERING && answer.founding() == Founding.WITH_ASKER) {
      othersFoundedTick = Math.min(othersFoundedTick, ticks);
      if (ticks - othersFoundedTick > FOUNDER_TICKS) {
        maybeVacate();
      }
    }
  }

  private void maybeFound() {
    if (consents.size() == others.size()) {
      Map<Integer, UUID> stores = new TreeMap<>();
      consents.forEach((nodeId, answer) -> stores.put(nodeId, answer.from().storeId()));
      decide(new FoundingRecord(false, stores), host.idOfFounders(consents.values()));
    }
  }

  private void maybeComplain() {
    if (ticks % TICKS_PER_COMPLAINT == 0) {
      List<Integer> silent = others.stream().filter(id -> !consents.containsKey(id)).toList();
      host.report(
          isLate ? Notice.WAITS_FOR_CONTROLLER : Notice.WAITS_FOR_FOUNDERS, silent.toString());
    }
  }

  // A disk that was part of the quorum

  private void check(MemberAnswer answer) {
    // The disk was replaced if the metadata named another disk for this node after it had named
    // this one. If it did so before, that only shows that the answering member lags.
    if (registeredVersion != 0 && answer.replacedVersion() > registeredVersion) {
      host.report(Notice.REPLACED, "");
      enter(MemberState.VACATING);
    } else {
      consents.put(answer.from().nodeId(), answer);
      maybeResume();
    }
  }

  /** Waits for no more than a majority, which the quorum needs anyway. */
  private void maybeResume() {
    if (consents.size() >= (others.size() + 1) / 2) {
      start();
    }
  }

  // Leaving and joining

  private void onForgotten() {
    host.report(Notice.FORGOTTEN, "");
    enter(MemberState.VACATING);
  }

  private void maybeVacate() {
    if (unansweredVacates == 0) {
      unansweredVacates = others.size();
      vacateRound++;
      others.forEach(nodeId -> host.vacateSeat(nodeId, vacateRound));
    }
  }

  private void decide(FoundingRecord how, String randomId) {
    decision = new Decision(how, randomId);
    enter(MemberState.RECORDING);
    recordAndStart();
  }

  /**
   * Saves the decision, discards Raft's old files if the member joins, and starts Raft. The record
   * comes first: after a crash, a founder that had its old record but no files would found the
   * quorum again.
   *
   * <p>While Raft runs, a delayed request for a seat can still succeed, even after the seat was
   * vacated. So a member whose Raft has run vacates once more, now that it has stopped.
   */
  private void recordAndStart() {
    Decision decided = Invariant.checkPresent(decision, "a member records what it has decided");
    if (host.write(decided.record(), decided.randomId())) {
      record = decided.record();
      if (decided.record().joined() && !host.discardRaft()) {
        return;
      }
      if (mayRunRaft) {
        mayRunRaft = false;
        enter(MemberState.VACATING);
      } else {
        start();
      }
    }
  }

  private void start() {
    boolean joins = Invariant.checkPresent(record, "a member starts with a record").joined();
    if (host.startRaft(joins)) {
      mayRunRaft = true;
      enter(joins ? MemberState.JOINING : MemberState.SEATED);
      keepSeat();
    }
  }

  /**
   * Asks for a seat while joining. Without a controller, also asks whether this node is forgotten.
   */
  private void keepSeat() {
    if (state == MemberState.JOINING) {
      if (host.hasSeat()) {
        enter(MemberState.SEATED);
      } else {
        others.forEach(host::takeSeat);
      }
    }
    if (!host.knowsController()) {
      askAll(); // nobody calls a member that was forgotten while it was away
    }
  }

  private void noteRival(MemberAnswer answer) {
    rival = answer.takenAt().isEmpty() ? rival : answer.takenAt();
  }

  private void waitForRival() {
    if (rival.isEmpty()) {
      return;
    }
    if (rivalTicks++ == 0) {
      host.report(Notice.WAITS_FOR_RIVAL, rival);
    } else if (rivalTicks > rivalPatienceTicks) {
      stop(Stop.NODE_ID_TAKEN, rival);
    }
    rival = "";
  }

  private void askAll() {
    others.forEach(host::ask);
  }

  private void stop(Stop reason, String detail) {
    if (state != MemberState.STOPPED) {
      enter(MemberState.STOPPED);
      host.stop(reason, detail);
    }
  }

  private void enter(MemberState next) {
    MemberState from = state;
    Invariant.check(from.leadsTo(next), "a member takes only known transitions", from, next);
    state = next;
    ticks = 0;
    rival = "";
    vacateRound++;
    unansweredVacates = 0;
    host.onTransition(from, next);
  }
}
