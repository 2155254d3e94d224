/**
 * Internal: the cluster metadata and its rules: which node holds which shard, who leads it and who
 * is in sync. They are pure values and functions. A {@link
 * io.cairn.replication.core.metadata.MetadataQuorum} orders and persists the changes.
 * docs/internals/cluster-protocol.md explains the rules.
 */
@NullMarked
package io.cairn.replication.core.metadata;

import org.jspecify.annotations.NullMarked;
