package io.cairn.replication.core.quorum;

import java.util.Map;
import java.util.UUID;

/**
 * A record of how a disk became part of the metadata quorum, written before the node takes part in
 * the quorum.
 *
 * @param joined true if it was added to an existing quorum, false if it is one of the founders
 * @param stores for a founder, the disks of the other founders by node id. Only the same disks may
 *     found the quorum together: a new disk of a node has lost the Raft state of the old one, such
 *     as its votes.
 */
public record FoundingRecord(boolean joined, Map<Integer, UUID> stores) {

  public static final FoundingRecord JOINED = new FoundingRecord(true, Map.of());

  public FoundingRecord {
    stores = Map.copyOf(stores);
  }
}
