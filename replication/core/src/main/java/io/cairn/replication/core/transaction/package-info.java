/** Internal: the state of transactions over several shards, as the log of one shard records it. */
@NullMarked
package io.cairn.replication.core.transaction;

import org.jspecify.annotations.NullMarked;
