package io.cairn.replication.core.metadata;

/**
 * The zone of a node, and whether it is leaving. Placement uses both to choose nodes for a shard.
 *
 * @param zone the failure domain, such as a rack; empty if the node has reported none. The replicas
 *     of a shard are in different zones if there are enough.
 * @param leaving true if an operator wants to take the node away. Its shards then move elsewhere.
 */
public record NodeLocation(String zone, boolean leaving) {
  /** The place of a node that has no zone and is not leaving. */
  public static final NodeLocation ANY = new NodeLocation("", false);
}
