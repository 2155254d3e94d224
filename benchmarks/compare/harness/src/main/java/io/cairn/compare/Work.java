package io.cairn.compare;

/**
 * The size of a benchmark load: its concurrency and its value size.
 *
 * @param inFlight operations under way at the same time
 */
public record Work(int inFlight, int valueBytes) {}
