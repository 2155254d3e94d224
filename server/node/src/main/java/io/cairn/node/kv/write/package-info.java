/** Internal: unconditional puts, deletes and clears. */
@NullMarked
package io.cairn.node.kv.write;

import org.jspecify.annotations.NullMarked;
