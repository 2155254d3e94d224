/**
 * Internal: a store's table files (SSTs): their levels, sizes and indexes, their checksums,
 * checkpoints of them, and the reading of damaged ones.
 */
@NullMarked
package io.cairn.storage.table;

import org.jspecify.annotations.NullMarked;
