package io.cairn.cli.bench;

/**
 * One operation of a benchmark.
 *
 * @param shareIndex the index of {@code share} in {@link Mix#shares}
 * @param value the value of a put; empty for others
 */
record Request(int shareIndex, Mix.Share share, byte[] key, byte[] value) {}
