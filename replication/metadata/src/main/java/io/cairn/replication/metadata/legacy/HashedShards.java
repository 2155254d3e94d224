package io.cairn.replication.metadata.legacy;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.MetadataCodec;
import io.cairn.replication.metadata.v1.ClusterMetadataMessage;
import java.io.IOException;

/**
 * Reads the metadata of a cluster of release 0.1 with hashed shards, for their migration. Today's
 * rules require a different first key for each shard, so each gets one that means nothing.
 */
public final class HashedShards {
  private HashedShards() {}

  /** Decodes the content of a snapshot of the metadata. */
  public static ClusterMetadata decode(byte[] snapshot) throws IOException {
    ClusterMetadataMessage.Builder message = ClusterMetadataMessage.parseFrom(snapshot).toBuilder();
    message
        .getMetadataBuilder()
        .getShardsBuilderList()
        .forEach(shard -> shard.setStart(ByteString.copyFrom(start(shard.getShard()))));
    return MetadataCodec.decodeMetadata(message.build().toByteArray());
  }

  /** Returns the change, with a first key if it creates a shard. */
  public static MetadataChange withRange(MetadataChange change) {
    return change instanceof CreateShard create
        ? new CreateShard(
            create.shard(), Key.of(start(create.shard())), create.replicas(), create.lastEpoch())
        : change;
  }

  private static byte[] start(int shard) {
    return new byte[shard];
  }
}
