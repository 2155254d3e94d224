package io.cairn.node.feed;

import io.cairn.node.shard.HeapAccount;
import io.cairn.replication.core.feed.ShardFeed;

/**
 * Limits the log readers that feeds keep open between two messages, which saves searching the log
 * for their position. A reader takes one of 64 slots, or several if its records are large. Any
 * thread.
 */
final class KeptReaders {
  private static final int SLOTS = 64;
  private static final long BUFFER_BYTES = 256 << 10;

  private final HeapAccount.Part memory;
  private final long slotBytes;

  KeptReaders(HeapAccount.Part memory) {
    this.memory = memory;
    slotBytes = Math.max(1, memory.mostBytes() / SLOTS);
  }

  /** Returns the slots that the feed's reader has taken. If there are too few, closes it. */
  int keepOrRelease(ShardFeed feed) {
    int slots = (int) (1 + (BUFFER_BYTES + feed.heldBytes()) / slotBytes);
    if (feed.isReading() && memory.tryTake(slots * slotBytes)) {
      return slots;
    }
    feed.release();
    return 0;
  }

  void giveBack(int slots) {
    if (slots > 0) {
      memory.giveBack(slots * slotBytes);
    }
  }
}
