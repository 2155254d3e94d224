package io.cairn.replication.core.metadata;

import java.util.UUID;

/**
 * Identifies one run of a node's process in its messages, acknowledgements and registration.
 *
 * @param incarnation a random number chosen when the process starts. So two processes on copies of
 *     one data directory differ.
 */
public record ProcessId(int nodeId, UUID storeId, long incarnation) {

  /** Returns this process's node id and store id, which identify it in an ISR. */
  public IsrMember member() {
    return new IsrMember(nodeId, storeId);
  }

  @Override
  public String toString() {
    return "node " + nodeId + " (start " + Long.toHexString(incarnation) + ")";
  }
}
