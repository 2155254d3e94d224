/**
 * Internal: the row cache: recently read records outside the heap, shared by all stores of a node.
 * Makes no call of RocksDB.
 */
@NullMarked
package io.cairn.storage.cache;

import org.jspecify.annotations.NullMarked;
