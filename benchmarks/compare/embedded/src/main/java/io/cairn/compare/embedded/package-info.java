/** Cairn's embedded store, and RocksDB through its own Java API. */
@NullMarked
package io.cairn.compare.embedded;

import org.jspecify.annotations.NullMarked;
