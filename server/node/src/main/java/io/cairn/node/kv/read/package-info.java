/** Internal: gets and scans, and the threads that read from the stores. */
@NullMarked
package io.cairn.node.kv.read;

import org.jspecify.annotations.NullMarked;
