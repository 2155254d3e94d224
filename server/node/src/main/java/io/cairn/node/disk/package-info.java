/** Internal: opens, checks and repairs the shards' logs and stores in the data directory. */
@NullMarked
package io.cairn.node.disk;

import org.jspecify.annotations.NullMarked;
