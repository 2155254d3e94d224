/**
 * Internal: orders and persists the changes of the cluster metadata: in a quorum that agrees
 * through Apache Ratis, or on a standalone node. Other nodes only learn the result. The rules are
 * in {@code replication/core}.
 */
@NullMarked
package io.cairn.replication.metadata;

import org.jspecify.annotations.NullMarked;
