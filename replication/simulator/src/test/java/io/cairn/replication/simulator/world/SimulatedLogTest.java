package io.cairn.replication.simulator.world;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLogContract;

class SimulatedLogTest extends ReplicaLogContract {
  private final SimulatedDisk disk = new SimulatedDisk();

  @Override
  protected ReplicaLog open() {
    return new SimulatedLog(disk);
  }
}
