/** Internal: puts, deletes and clears that depend on nothing. */
@NullMarked
package io.cairn.node.kv.write;

import org.jspecify.annotations.NullMarked;
