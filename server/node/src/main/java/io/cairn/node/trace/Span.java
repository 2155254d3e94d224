package io.cairn.node.trace;

/** A wait that belongs to a single stage. */
public class Span extends Wait {
  private final Stage stage;
  private final int peer;
  private final long beganNanos;
  private long endedNanos;

  public Span(Stage stage, long beganNanos) {
    this(stage, Breakdown.NO_PEER, beganNanos);
  }

  public Span(Stage stage, int peer, long beganNanos) {
    this.stage = stage;
    this.peer = peer;
    this.beganNanos = beganNanos;
  }

  public final long beganNanos() {
    return beganNanos;
  }

  public final void end(long nowNanos) {
    endedNanos = nowNanos;
  }

  /** Returns the node that is waited for. Only a slow call asks. */
  protected int peer() {
    return peer;
  }

  @Override
  protected final void explain(Breakdown time) {
    time.claim(stage, peer(), beganNanos, endedNanos);
  }
}
