/**
 * Internal: what a node decides as a member of its cluster, and as its controller. Start reading at
 * {@link io.cairn.replication.core.cluster.ClusterMember}.
 */
@NullMarked
package io.cairn.replication.core.cluster;

import org.jspecify.annotations.NullMarked;
