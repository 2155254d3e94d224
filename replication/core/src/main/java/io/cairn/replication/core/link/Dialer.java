package io.cairn.replication.core.link;

import io.cairn.replication.core.Scheduler;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the link to another node connects, gives up and reconnects. A link has two
 * connections, one for records and one for heartbeats. Their handshakes (<i>greetings</i>) run one
 * after the other, and they close together. Thread-safe.
 */
public final class Dialer {
  /**
   * The connect timeout. It is needed because connecting to an unused address hangs instead of
   * being refused.
   */
  public static final int CONNECT_MILLIS = 2_000;

  /** The time between pings. It is short, because a node that hangs keeps its connections open. */
  public static final int KEEP_ALIVE_MILLIS = 2_000;

  /**
   * The timeout of a ping. It is long, because the answer queues behind all other messages, and a
   * busy node must keep its connections.
   */
  public static final int ANSWER_MILLIS = 8_000;

  /**
   * The number of consecutive TCP timeouts after which a connection is dead. TCP doubles its
   * timeout each time, so this takes 3 s in a data centre, and longer on a WAN.
   */
  public static final int DEAD_AFTER_TIMEOUTS = 4;

  /** The wait for the answer to a greeting. Another program may accept the connection silently. */
  private static final long GREETING_MILLIS = 5_000;

  private static final long RECONNECT_MILLIS = 100;

  /** One attempt to connect, until its connections end. The next begins only after that. */
  public interface Attempt {
    /** Opens the connection for records, and greets the other node on it. */
    void begin();

    /** True if a connection has had {@link #DEAD_AFTER_TIMEOUTS} TCP timeouts in a row. */
    boolean isDead();

    /** Closes the connections, which leads to {@link #onEnded}. */
    void abandon(String reason);
  }

  /**
   * @param greetings how many of the attempt's two greetings have been answered
   */
  private record Progress(Attempt attempt, int greetings) {}

  private final Scheduler timer;
  private final Supplier<@Nullable Attempt> attempts;

  /** Null between two attempts. */
  private volatile @Nullable Progress progress;

  /**
   * @param attempts gives null once the link is closed
   */
  public Dialer(Scheduler timer, Supplier<@Nullable Attempt> attempts) {
    this.timer = timer;
    this.attempts = attempts;
  }

  public void connect() {
    Attempt next = attempts.get();
    if (next != null) {
      Progress begun = new Progress(next, 0);
      progress = begun;
      next.begin();
      expectGreeting(begun);
    }
  }

  /** The other node has answered the next greeting of the current attempt. */
  public void onGreeted() {
    Progress before = progress;
    if (before != null) {
      Progress after = new Progress(before.attempt, before.greetings + 1);
      progress = after;
      if (after.greetings == 1) {
        expectGreeting(after);
      }
    }
  }

  private void expectGreeting(Progress waiting) {
    timer.after(
        GREETING_MILLIS,
        () -> {
          if (waiting.equals(progress)) {
            waiting.attempt.abandon("nobody has answered for " + GREETING_MILLIS + " ms");
          }
        });
  }

  /** Gives up the connections if one of them is dead. Call it regularly. */
  public void maybeGiveUp() {
    Progress now = progress;
    if (now != null && now.greetings > 0 && now.attempt.isDead()) {
      now.attempt.abandon("its machine acknowledges no packets");
    }
  }

  /** The current attempt has failed, or its connections have ended. */
  public void onEnded() {
    progress = null;
    timer.after(RECONNECT_MILLIS, this::connect);
  }
}
