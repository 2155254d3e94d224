package io.cairn.client;

/**
 * The result of {@link CairnClient#tryIncrement}.
 *
 * @param applied false if the sum would have been out of bounds, so that nothing was written
 * @param value the sum if it was written; else the number that the key has, or 0 if it has none
 * @param ttlMillis approximate time left until the key expires; 0 for never
 */
public record IncrementResult(boolean applied, long value, long ttlMillis) {}
