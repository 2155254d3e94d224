package io.cairn.storage.read;

/**
 * Scores the recent <i>misses</i> of reads that may use only RocksDB's memtables and block cache. A
 * missed read must be repeated, so if most reads miss, trying them is wasted work. While the score
 * is high, some reads therefore count as misses without a try. At the highest score, only one in 16
 * is tried.
 *
 * <p>Threads may overwrite each other's counts, which affects only speed.
 */
final class MissScore {
  /**
   * A miss raises the score by this much, and a hit lowers it by a quarter. Eight hits therefore
   * cancel one miss.
   */
  private static final int MISS = 16;

  /**
   * After a miss, the score divided by this number gives the reads to skip. So four misses in a row
   * skip one read, eight skip two, and so on up to 15.
   */
  private static final int SCORE_PER_SKIP = 4 * MISS;

  private static final int MAX_SCORE = 15 * SCORE_PER_SKIP;

  private int score;
  private int readsToSkip;

  /** Returns true if the read that begins now counts as a miss without a try. */
  boolean skipsRead() {
    if (readsToSkip <= 0) {
      return false;
    }
    readsToSkip--;
    return true;
  }

  boolean hasRecentMiss() {
    return score > 0;
  }

  void onHit() {
    score = score * 3 / 4;
  }

  void onMiss() {
    score = Math.min(score + MISS, MAX_SCORE);
    readsToSkip = score / SCORE_PER_SKIP;
  }
}
