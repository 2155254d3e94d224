package io.cairn.storage;

/**
 * Size and state of a store.
 *
 * @param diskBytes size of its files
 * @param memoryBytes size of its write buffers
 * @param runningCompactions compactions in progress
 * @param backgroundErrors failed flushes and compactions since the store was opened
 */
public record StoreStatistics(
    long diskBytes, long memoryBytes, long runningCompactions, long backgroundErrors) {}
