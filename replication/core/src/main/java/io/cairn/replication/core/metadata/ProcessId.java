package io.cairn.replication.core.metadata;

import java.util.UUID;

/**
 * Identifies a process of a node, which sends messages, acknowledges records and registers.
 *
 * @param incarnation a random number chosen when the process starts. So two processes on copies of
 *     one data directory differ.
 */
public record ProcessId(int nodeId, UUID storeId, long incarnation) {

  /** Returns the member of an ISR that this process can be. */
  public IsrMember member() {
    return new IsrMember(nodeId, storeId);
  }

  @Override
  public String toString() {
    return "node " + nodeId + " (start " + Long.toHexString(incarnation) + ")";
  }
}
