package io.cairn.compare;

/**
 * The size of a benchmark load: its concurrency and its value size.
 *
 * @param inFlight operations under way at the same time
 * @param perSecond a fixed rate; 0 to begin an operation whenever one ends
 * @param hotKeys how many keys get all operations, spread evenly over the data set; 0 for all keys
 */
public record Work(int inFlight, int valueBytes, int perSecond, int hotKeys) {
  public Work(int inFlight, int valueBytes) {
    this(inFlight, valueBytes, 0, 0);
  }

  /** Returns how many keys of a data set the load uses. */
  public int keysOf(int keyCount) {
    return hotKeys == 0 ? keyCount : Math.min(hotKeys, keyCount);
  }

  /**
   * Returns the work that warms a store up for this one. A fixed rate would take too long for that,
   * and a full load would seldom run the code for small batches.
   */
  Work forWarmUp() {
    return perSecond == 0 ? this : new Work(Math.min(inFlight, 4), valueBytes, 0, hotKeys);
  }
}
