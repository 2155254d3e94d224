/**
 * Internal: one open RocksDB database: the native library, the options, the handles and their
 * lifetime, and the translation of RocksDB's errors.
 */
@NullMarked
package io.cairn.storage.db;

import org.jspecify.annotations.NullMarked;
