package io.cairn.replication.core.replica;

import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The leader's part in taking a {@link Cut}, a consistent point across shards. Each leader pauses
 * its writes, lets the prepared transactions finish, and reports the end of its log, called the
 * <i>bound</i>. When all leaders have done so, they resume. If no log has grown in between, the
 * bounds were the ends of all logs at one point in time.
 *
 * <p>The requests to pause and to resume arrive as {@link ReadBarrier}s, whose offset is the number
 * of the cut. One cut at a time holds the writes, and never for longer than {@link #PAUSE_TICKS}.
 *
 * <p>A pause has two phases. At first new writes wait, but the operations that end prepared
 * transactions still pass. Once the bound is reported, the leader {@link #isSealed}, and accepts
 * nothing at all.
 *
 * <p>The same pause also holds back writes just before the leadership is moved to another replica
 * ({@link #pauseWithoutCut}). That pause reports no bound, and is sealed from its start.
 */
final class CutPause {
  private static final int PAUSE_TICKS = 10;
  private static final long NO_BOUND = -1;

  private final ReplicaContext context;

  /**
   * The leader's split or merge. Once that is proposed (<i>sealed</i>), the shard's keys may change
   * at any moment, so no bound is reported or confirmed.
   */
  private final KeyHandoff keyHandoff;

  /** The shard's key range, which is reported with the bound. */
  private final KeySelection.Range keys;

  /** The number of the newest cut that has paused this leader. */
  private long cut;

  /** The ticks until the cut's pause runs out; 0 if no cut holds the writes. */
  private int ticksLeft;

  /**
   * The ticks left of the pause before a leader transfer. It is counted apart from a cut's ticks,
   * because the end of a cut must not end this pause.
   */
  private int moveTicksLeft;

  /** The request to pause, while it waits for prepared transactions to end. */
  private @Nullable ReadBarrier unanswered;

  /** The log end that was reported for the newest cut, or {@link #NO_BOUND}. */
  private long bound = NO_BOUND;

  CutPause(ReplicaContext context, KeyHandoff keyHandoff, KeySelection.Range keys) {
    this.context = context;
    this.keyHandoff = keyHandoff;
    this.keys = keys;
  }

  /** True while new writes must wait. */
  boolean isPausing() {
    return ticksLeft > 0 || moveTicksLeft > 0;
  }

  /** True while no operation at all may be accepted, because the bound has been reported. */
  boolean isSealed() {
    return isPausing() && unanswered == null;
  }

  void onPause(ReadBarrier pause, Consumer<Effect> effects) {
    if (context.status().role() != Role.LEADER || keyHandoff.isSealed()) {
      effects.accept(new Effect.FailRead(pause, Refusal.NOT_SERVING));
    } else if (isPausing()) {
      effects.accept(new Effect.FailRead(pause, Refusal.PAUSED));
    } else {
      cut = pause.offset();
      ticksLeft = PAUSE_TICKS;
      unanswered = pause;
      bound = NO_BOUND;
      maybeAnswer(effects);
    }
  }

  /** Pauses in the same way before this leader is moved. */
  void pauseWithoutCut() {
    moveTicksLeft = PAUSE_TICKS;
  }

  /** Reports the bound once no transaction is prepared. Returns true if it does so now. */
  boolean maybeAnswer(Consumer<Effect> effects) {
    ReadBarrier pause = unanswered;
    if (pause == null || !context.log().transactions.prepared().isEmpty()) {
      return false;
    }
    unanswered = null;
    bound = nextOffset();
    Bound end = new Bound(context.shard(), context.status().epoch(), bound);
    effects.accept(new Effect.Paused(pause, new Span(keys, end)));
    return true;
  }

  /**
   * Ends the pause of this cut. The bound also holds after a pause that has run out, if the leader
   * has accepted nothing since.
   *
   * @return the barrier that proves that all below the bound is committed, and that this replica
   *     still leads; null if the bound does not hold and the request is refused
   */
  @Nullable ReadBarrier onResumeOrNull(ReadBarrier resume, Consumer<Effect> effects) {
    if (resume.offset() == cut) {
      end(Refusal.LOCKED, effects);
      if (bound == nextOffset() && !keyHandoff.isSealed()) {
        return ReadBarrier.committed(context.status().epoch(), bound - 1, resume.context());
      }
    }
    effects.accept(new Effect.FailRead(resume, Refusal.NOT_SERVING));
    return null;
  }

  void onTick(Consumer<Effect> effects) {
    moveTicksLeft = Math.max(0, moveTicksLeft - 1);
    if (ticksLeft > 0 && --ticksLeft == 0) {
      end(Refusal.LOCKED, effects);
    }
  }

  /** Ends the pause of a cut, and refuses it if it has no answer yet. */
  void end(Refusal refusal, Consumer<Effect> effects) {
    ticksLeft = 0;
    if (unanswered != null) {
      effects.accept(new Effect.FailRead(unanswered, refusal));
      unanswered = null;
    }
  }

  /**
   * Returns the offset that the next accepted operation gets. Unlike the log end, it also counts
   * the operations that are accepted but not in a record yet.
   */
  private long nextOffset() {
    return context.log().retryWindow.endOffset();
  }
}
