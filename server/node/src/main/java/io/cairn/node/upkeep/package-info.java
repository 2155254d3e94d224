/** Internal: the chores that a node does regularly for its shards and its disk. */
@NullMarked
package io.cairn.node.upkeep;

import org.jspecify.annotations.NullMarked;
