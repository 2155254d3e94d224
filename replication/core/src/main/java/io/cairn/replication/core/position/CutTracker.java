package io.cairn.replication.core.position;

import io.cairn.replication.core.position.Frontier.Span;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds out when a feed of all keys has sent every change of a {@link Cut}. The feed must be seen
 * at or after each bound in the epoch of that bound. A later epoch proves nothing: its leader may
 * have been forced, and have other changes at those offsets.
 */
public final class CutTracker {

  /** The result of {@link #onCursor}. Only AWAITED can change. */
  public enum State {
    AWAITED,
    REACHED,
    /**
     * The feed has moved past the epoch of a bound without being seen in it. The cut must not be
     * used.
     */
    MISSED
  }

  /** The bounds that the feed has not reached yet, by shard. */
  private final Map<Integer, Span> awaited = new TreeMap<>();

  private boolean isMissed;

  /**
   * @param cut begun after the feed had copied all entries
   */
  public CutTracker(Cut cut) {
    cut.bounds().spans().forEach(span -> awaited.put(span.bound().shard(), span));
  }

  /** Takes the feed's next cursor. Each cursor that is left out makes MISSED more likely. */
  public State onCursor(Cursor cursor) {
    for (FeedPosition place : cursor.places()) {
      Span span = awaited.get(place.shard());
      if (span != null
          && place.bound().epoch() == span.bound().epoch()
          && place.bound().offset() >= span.bound().offset()) {
        awaited.remove(place.shard());
      }
    }
    for (Span span : awaited.values()) {
      isMissed |= cursor.places().stream().anyMatch(place -> isPast(place, span));
    }
    return isMissed ? State.MISSED : awaited.isEmpty() ? State.REACHED : State.AWAITED;
  }

  private static boolean isPast(FeedPosition place, Span span) {
    return place.shard() == span.bound().shard()
        ? place.bound().epoch() > span.bound().epoch()
        : place.bound().offset() >= span.bound().offset() && place.keys().overlaps(span.keys());
  }
}
