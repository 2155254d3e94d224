/**
 * Internal: the bytes of a store: the layout of its keys and values, and its write batches in
 * RocksDB's serialized form. Pure Java, without native calls. See docs/internals/storage-format.md.
 */
@NullMarked
package io.cairn.storage.format;

import org.jspecify.annotations.NullMarked;
