/** Internal: two-phase commit of transactions over several shards. */
@NullMarked
package io.cairn.replication.core.commit;

import org.jspecify.annotations.NullMarked;
