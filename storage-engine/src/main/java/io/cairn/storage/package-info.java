/**
 * Internal: the interface of the storage engine: {@link KeyValueStore}, the state of one shard
 * replica in an LSM tree. Knows keys, values and offsets; no epochs, peers or network.
 *
 * <p>The other packages implement it. Each uses only this package and those below it in the list:
 *
 * <ol>
 *   <li>{@code engine} opens stores, and connects their parts
 *   <li>{@code compaction} compacts, and reclaims disk space
 *   <li>{@code read} serves gets and scans
 *   <li>{@code hint} has the kernel read the blocks of many gets at once
 *   <li>{@code table} inspects, verifies and copies table files
 *   <li>{@code cache} is the row cache
 *   <li>{@code db} holds the open RocksDB database
 *   <li>{@code format} encodes keys, values and batches
 * </ol>
 */
@NullMarked
package io.cairn.storage;

import org.jspecify.annotations.NullMarked;
