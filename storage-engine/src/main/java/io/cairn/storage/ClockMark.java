package io.cairn.storage;

/**
 * The latest time of the shard's clock that was {@linkplain StoreBatch#clock written} to the store.
 *
 * @param millis on the clock by which keys expire
 * @param wallMillis milliseconds since 1970 at that moment
 */
public record ClockMark(long millis, long wallMillis) {}
