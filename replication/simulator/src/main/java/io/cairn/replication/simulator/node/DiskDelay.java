package io.cairn.replication.simulator.node;

import io.cairn.replication.simulator.world.World;

/** The time that each write, fsync and read of a log waits for a sick disk. */
public final class DiskDelay {
  private static final int CHECK_MICROS = 50_000;

  private long micros;
  private long sinceMicros;

  /** Makes the disk hang or crawl. */
  public void begin(World world) {
    begin(world, world.chance.coin() ? Long.MAX_VALUE : world.chance.between(250_000, 2_000_000));
  }

  public void begin(World world, long delayMicros) {
    sinceMicros = micros == 0 ? world.nowMicros() : sinceMicros;
    micros = delayMicros;
  }

  public void end() {
    micros = 0;
  }

  /** Returns the wait that a probe of the disk measures now. */
  long probedMillis(World world) {
    return Math.min(micros, world.nowMicros() - sinceMicros) / 1_000;
  }

  /** Returns an action that first waits for the disk. */
  Runnable before(RunningReplica replica, Runnable action) {
    return () -> await(replica, action, 0);
  }

  private void await(RunningReplica replica, Runnable action, long waitedMicros) {
    if (waitedMicros >= micros) {
      action.run();
    } else {
      replica.schedule(CHECK_MICROS, () -> await(replica, action, waitedMicros + CHECK_MICROS));
    }
  }
}
