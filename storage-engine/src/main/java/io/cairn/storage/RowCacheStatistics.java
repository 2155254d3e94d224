package io.cairn.storage;

/**
 * Figures of the row cache that the stores of a node share.
 *
 * @param hits reads of a key that the cache has answered
 * @param misses reads of a key that RocksDB has answered
 * @param bytes memory that the cache has taken so far
 */
public record RowCacheStatistics(long hits, long misses, long bytes) {}
