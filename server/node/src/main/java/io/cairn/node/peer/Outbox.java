package io.cairn.node.peer;

import io.cairn.peer.v1.Batch;
import io.cairn.peer.v1.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The messages that wait for the event loop of a link. With many busy shards they are many and
 * small, and gRPC takes longer for each than its replica does. So they leave as one. Not
 * thread-safe.
 */
final class Outbox {
  /** The largest batch. A larger message leaves alone. */
  static final int BATCH_BYTES = 256 << 10;

  private final List<PeerMessage> waiting = new ArrayList<>();

  /** Returns true if it is the first, so that the caller must arrange for {@link #drain}. */
  boolean add(PeerMessage message) {
    waiting.add(message);
    return waiting.size() == 1;
  }

  /**
   * Passes all messages on, in their order.
   *
   * @param inBatches false for a node that knows no batches
   */
  void drain(boolean inBatches, Consumer<PeerMessage> stream) {
    int first = 0;
    while (first < waiting.size()) {
      int end = inBatches ? endOfBatch(first) : first + 1;
      stream.accept(
          end == first + 1
              ? waiting.get(first)
              : PeerMessage.newBuilder()
                  .setBatch(Batch.newBuilder().addAllMessages(waiting.subList(first, end)))
                  .build());
      first = end;
    }
    waiting.clear();
  }

  private int endOfBatch(int first) {
    long bytes = waiting.get(first).getSerializedSize();
    int end = first + 1;
    while (end < waiting.size() && bytes + waiting.get(end).getSerializedSize() <= BATCH_BYTES) {
      bytes += waiting.get(end++).getSerializedSize();
    }
    return end;
  }

  void clear() {
    waiting.clear();
  }
}
