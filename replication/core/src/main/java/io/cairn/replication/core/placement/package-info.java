/**
 * Internal: the controller's choice of where replicas and leaders go, and of the shards to split or
 * merge.
 */
@NullMarked
package io.cairn.replication.core.placement;

import org.jspecify.annotations.NullMarked;
