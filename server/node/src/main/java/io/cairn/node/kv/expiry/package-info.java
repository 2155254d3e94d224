/** Internal: deletes the keys that have expired. */
@NullMarked
package io.cairn.node.kv.expiry;

import org.jspecify.annotations.NullMarked;
