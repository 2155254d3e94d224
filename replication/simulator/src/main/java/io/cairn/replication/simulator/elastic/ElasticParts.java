package io.cairn.replication.simulator.elastic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.Snapshot;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a node that concern several shards. A test plants a bug by replacing one of them.
 */
public class ElasticParts {

  ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
    return metadata.apply(change);
  }

  void step(Replica replica, Input input, Consumer<Effect> effects) {
    replica.step(input, effects);
  }

  /**
   * Returns the snapshot that a new shard begins with; null until the old shard's store has reached
   * the offset of the division.
   */
  @Nullable Snapshot forkOrNull(Snapshot parent, ShardKeys.Origin origin) {
    return parent.offset() < origin.endOffset() ? null : parent;
  }

  /** True if the replicas must not hear of new metadata until the new shards are made. */
  boolean forksFirst() {
    return true;
  }

  boolean mayRead(ReplicaStatus status, Consistency level) {
    return status.readRefusalOrNull(level) == null;
  }

  /** Decides, after a read has looked up its key, whether the key still belongs to the shard. */
  boolean stillHas(int shard, int owner) {
    return shard == owner;
  }

  /** Decides whether the shard still has all keys of the range that a scan reads from it. */
  boolean stillHasAll(KeySelection shard, KeySelection part) {
    return shard.containsAll(part);
  }

  /**
   * Returns where a scan continues; empty at the end of all keys.
   *
   * @param lookedUntil the end of the range that the node has scanned
   * @param knownEnd where the shard ends according to the client's shard map
   */
  Key continuation(Key lookedUntil, Key knownEnd) {
    return lookedUntil;
  }

  /** Returns the operation that copies a key to the neighbouring shard. */
  byte[] imported(String key, Versioned entry, long ttlMillis) {
    return Operation.imported(
        key.getBytes(UTF_8), entry.value().getBytes(UTF_8), entry.offset(), 0, ttlMillis);
  }
}
