/**
 * Internal: the change feed: which committed changes a subscription gets, from which position, and
 * what its position is afterwards. The node and the simulator use the same classes.
 */
@NullMarked
package io.cairn.replication.core.feed;

import org.jspecify.annotations.NullMarked;
