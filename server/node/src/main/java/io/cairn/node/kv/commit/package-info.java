/** Internal: conditional writes, increments and transactions, also over several shards. */
@NullMarked
package io.cairn.node.kv.commit;

import org.jspecify.annotations.NullMarked;
