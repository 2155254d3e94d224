/** Internal: the tasks that a node runs periodically for its shards and its disk. */
@NullMarked
package io.cairn.node.upkeep;

import org.jspecify.annotations.NullMarked;
