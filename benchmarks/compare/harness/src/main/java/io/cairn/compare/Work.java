package io.cairn.compare;

/**
 * The size of a benchmark load: its concurrency and its value size.
 *
 * @param inFlight operations under way at the same time
 * @param perSecond a fixed rate; 0 to begin an operation whenever one ends
 */
public record Work(int inFlight, int valueBytes, int perSecond) {
  public Work(int inFlight, int valueBytes) {
    this(inFlight, valueBytes, 0);
  }
}
