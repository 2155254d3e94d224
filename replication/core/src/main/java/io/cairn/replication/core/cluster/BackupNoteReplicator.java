package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Scheduler;
import io.cairn.replication.core.metadata.QuorumView;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Replicates the cluster's <i>backup notes</i> to all nodes, and decides when a node may rely on
 * them. The notes record the last restore point and the unfinished restores. In a <i>round</i>,
 * this node exchanges its notes with all other nodes. A round succeeds if a majority of the members
 * of the metadata quorum answers. A request to change the notes takes two rounds: {@link #gather}
 * collects the notes of the others, and {@link #persist} sends them the change. A node that was
 * down catches up through a periodic exchange.
 *
 * <p>The note of a restore is also its <i>lease</i>, the permission to write into the restore's key
 * range. A later restore of the same keys revokes it. A node that has missed the newer note would
 * still accept writes of the old restore, so a node honours a lease only for two seconds after the
 * start of its last successful round. A revoked lease is therefore dead once all nodes have the new
 * note, or that time has passed.
 *
 * <p>Used by the thread of its timer, except for {@link #isTrusted}.
 */
public final class BackupNoteReplicator {
  /** The period of {@link #exchangeWithNext}. */
  public static final long EXCHANGE_EVERY_MILLIS = 2_000;

  /** The time that a round waits for the other nodes once it has its majority. */
  private static final long STRAGGLER_MILLIS = 300;

  /** How long a node honours leases after the start of its last round that had a majority. */
  private static final long TRUST_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The same period as measured on another machine, whose clock may run faster by an eighth. */
  private static final int REVOCATION_MILLIS =
      (int) TimeUnit.NANOSECONDS.toMillis(TRUST_NANOS * 9 / 8);

  /** The network call that the node provides. */
  @FunctionalInterface
  public interface Host {
    /**
     * Sends this node's notes to another node, and merges those of its answer.
     *
     * @param needsDisk true if the other node counts towards a majority only once it has saved the
     *     notes
     * @param then gets true if the node counts
     */
    void exchange(int nodeId, boolean needsDisk, Consumer<Boolean> then);
  }

  private final int self;
  private final QuorumView quorum;
  private final LongSupplier clockNanos;
  private final Scheduler timer;
  private final Host host;

  /** True while a background round that {@link #isTrusted} has started is under way. */
  private final AtomicBoolean isRefreshing = new AtomicBoolean();

  /** This node honours the leases in its notes until this time. */
  private volatile long trustedUntilNanos;

  private int nextPeerIndex;

  public BackupNoteReplicator(
      int self, QuorumView quorum, LongSupplier clockNanos, Scheduler timer, Host host) {
    this.self = self;
    this.quorum = quorum;
    this.clockNanos = clockNanos;
    this.timer = timer;
    this.host = host;
    trustedUntilNanos = clockNanos.getAsLong();
  }

  /**
   * True if this node's notes are recent enough that any lease which they show from now on is
   * certainly still held. Never waits: notes that are getting old are refreshed in the background.
   */
  public boolean isTrusted() {
    long leftNanos = trustedUntilNanos - clockNanos.getAsLong();
    if (leftNanos < TRUST_NANOS * 3 / 4 && isRefreshing.compareAndSet(false, true)) {
      timer.after(0, () -> gather(_ -> isRefreshing.set(false), () -> isRefreshing.set(false)));
    }
    return leftNanos > 0;
  }

  /**
   * Exchanges the notes with all nodes, and calls one of the two callbacks.
   *
   * @param then gets the milliseconds for which some node may still honour a revoked lease
   * @param otherwise runs if no majority has answered
   */
  public void gather(IntConsumer then, Runnable otherwise) {
    new Round(then, otherwise).begin(true, false);
  }

  /**
   * Like {@link #gather}, but counts only the nodes that have the notes on disk.
   *
   * @param isSavedHere true if this node has the notes on disk, and so counts towards the majority
   */
  public void persist(boolean isSavedHere, IntConsumer then, Runnable otherwise) {
    new Round(then, otherwise).begin(isSavedHere, true);
  }

  /** Exchanges the notes with one other node, taking the nodes in turn. */
  public void exchangeWithNext(Runnable then) {
    List<Integer> others = others();
    if (!others.isEmpty()) {
      host.exchange(
          others.get(Math.floorMod(nextPeerIndex++, others.size())), false, _ -> then.run());
    }
  }

  private List<Integer> others() {
    return Stream.concat(quorum.current().nodes().keySet().stream(), quorum.memberIds().stream())
        .distinct()
        .filter(nodeId -> nodeId != self)
        .toList();
  }

  /** One exchange with all other nodes. */
  private final class Round {
    private final long beganNanos = clockNanos.getAsLong();
    private final IntConsumer then;
    private final Runnable otherwise;
    private boolean hasMajority;

    /** The number of nodes, including this one, whose exchange has not ended yet. */
    private int unanswered;

    /** True if an exchange has failed, so that a node may not know of a revoked lease. */
    private boolean hasMissedAny;

    private boolean hasEnded;

    Round(IntConsumer then, Runnable otherwise) {
      this.then = then;
      this.otherwise = otherwise;
    }

    /**
     * @param countsItself true if this node counts towards the majority
     */
    void begin(boolean countsItself, boolean needsDisk) {
      List<Integer> others = others();
      unanswered = others.size() + 1;
      MemberPoll poll = new MemberPoll(Set.copyOf(quorum.memberIds()), this::onMajority, this::end);
      others.forEach(
          nodeId -> host.exchange(nodeId, needsDisk, counts -> onAnswer(poll, nodeId, counts)));
      onAnswer(poll, self, countsItself);
    }

    private void onAnswer(MemberPoll poll, int nodeId, boolean counts) {
      hasMissedAny |= !counts;
      poll.onVote(nodeId, counts);
      if (--unanswered == 0) {
        end();
      }
    }

    private void onMajority() {
      hasMajority = true;
      if (beganNanos + TRUST_NANOS - trustedUntilNanos > 0) {
        trustedUntilNanos = beganNanos + TRUST_NANOS;
      }
      timer.after(STRAGGLER_MILLIS, this::end);
    }

    private void end() {
      if (hasEnded) {
        return;
      }
      hasEnded = true;
      if (hasMajority) {
        then.accept(unanswered == 0 && !hasMissedAny ? 0 : REVOCATION_MILLIS);
      } else {
        otherwise.run();
      }
    }
  }
}
