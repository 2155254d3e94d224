package io.cairn.replication.core.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes that wait, in their order, because a transaction over several shards has locked their
 * keys. They have no offset yet.
 */
final class BlockedWrites {
  /**
   * @param untilTick the tick at which the write is refused
   */
  record Blocked(Proposal proposal, int untilTick) {}

  /** How long a write may wait: two seconds, far more than a transaction takes if no node fails. */
  private static final int TIMEOUT_TICKS = 40;

  private List<Blocked> waiting = new ArrayList<>();
  private long memoryBytes;
  private int ticks;

  /** Returns the tick until which a write that arrives now may wait. */
  int untilTick() {
    return ticks + TIMEOUT_TICKS;
  }

  void add(Blocked write) {
    waiting.add(write);
    memoryBytes += write.proposal().memoryBytes();
  }

  long memoryBytes() {
    return memoryBytes;
  }

  List<Blocked> takeAll() {
    List<Blocked> all = waiting;
    waiting = new ArrayList<>();
    memoryBytes = 0;
    return all;
  }

  /**
   * @param late gets the writes that have waited too long
   */
  void onTick(Consumer<Proposal> late) {
    ticks++;
    if (!waiting.isEmpty() && waiting.stream().anyMatch(each -> each.untilTick() <= ticks)) {
      for (Blocked each : takeAll()) {
        if (each.untilTick() <= ticks) {
          late.accept(each.proposal());
        } else {
          add(each);
        }
      }
    }
  }
}
