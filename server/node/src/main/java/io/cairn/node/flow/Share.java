package io.cairn.node.flow;

/**
 * The part of the node's memory budget ({@link Admission}) that one call holds. Ending a share
 * releases all its bytes, and it cannot grow afterwards. Any thread may end it, also more than
 * once.
 */
public final class Share {
  private final Admission admission;
  private long bytes;
  private boolean ended;

  /**
   * @param bytes bytes with which the call was admitted
   */
  public Share(Admission admission, long bytes) {
    this.admission = admission;
    this.bytes = bytes;
  }

  /**
   * Takes more bytes. Returns false, and takes nothing, if the budget is used up or the call has
   * ended.
   */
  public synchronized boolean tryGrow(long more) {
    if (ended || !admission.tryTake(more)) {
      return false;
    }
    bytes += more;
    return true;
  }

  /** Takes the bytes of a single value; see {@link Admission#tryTakeValue}. */
  public synchronized boolean tryGrowByValue(long more) {
    if (ended || !admission.tryTakeValue(bytes, more)) {
      return false;
    }
    bytes += more;
    return true;
  }

  /**
   * Grows to at least this size, for the answer of a write that has been applied. Its client should
   * get that even beyond the budget, so this fails only at three times the limit.
   */
  public synchronized boolean tryCover(long leastBytes) {
    if (ended || leastBytes <= bytes) {
      return true;
    }
    boolean fits = admission.tryOverdraw(leastBytes - bytes);
    bytes = fits ? leastBytes : bytes;
    return fits;
  }

  /** Returns a new, empty share of the same budget, for bytes that the call holds only briefly. */
  public Share another() {
    return new Share(admission, 0);
  }

  public synchronized long bytes() {
    return ended ? 0 : bytes;
  }

  public synchronized void end() {
    if (!ended) {
      ended = true;
      admission.leave(bytes);
    }
  }
}
