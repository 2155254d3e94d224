package io.cairn.node.peer;

import io.cairn.node.flow.Account;
import io.cairn.peer.v1.Batch;
import io.cairn.peer.v1.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Batches the messages that wait for the event loop of a link. With many busy shards they are
 * numerous and small, and gRPC spends more time on each than its replica does, so they are sent as
 * one message. Not thread-safe.
 */
final class Outbox {
  /** The largest batch. A larger message leaves alone. */
  static final int BATCH_BYTES = 256 << 10;

  /** The bytes that gRPC is given until it is ready again. It copies them to direct memory. */
  static final int BURST_BYTES = 4 << 20;

  private final List<PeerMessage> waiting = new ArrayList<>();
  private final Account backlog;
  private long waitingBytes;
  private long burstBytes;

  /** The part of {@link #waitingBytes} that the backlog counts: all beyond one burst. */
  private long chargedBytes;

  /**
   * @param backlog the heap for all congested links, of which one may take half. Beyond it records
   *     are dropped; their leaders send them again.
   */
  Outbox(Account backlog) {
    this.backlog = backlog;
  }

  boolean isCongested() {
    return waitingBytes >= BURST_BYTES;
  }

  void add(PeerMessage message) {
    if (isFull() && !message.getAppend().getRecords().isEmpty()) {
      return;
    }
    waitingBytes += message.getSerializedSize();
    waiting.add(message);
    charge();
  }

  private boolean isFull() {
    return isCongested() && (waitingBytes >= backlog.most() / 2 || backlog.isFull());
  }

  private void charge() {
    long bytes = Math.max(0, waitingBytes - BURST_BYTES);
    if (bytes != chargedBytes) {
      backlog.used().addAndGet(bytes - chargedBytes);
      chargedBytes = bytes;
    }
  }

  /** Passes messages on, in their order. Call it again when the stream becomes ready. */
  void drain(BooleanSupplier isReady, Consumer<PeerMessage> stream) {
    int first = 0;
    while (first < waiting.size()) {
      if (isReady.getAsBoolean()) {
        burstBytes = 0;
      } else if (burstBytes >= BURST_BYTES) {
        break;
      }
      int end = endOfBatch(first);
      stream.accept(
          end == first + 1
              ? waiting.get(first)
              : PeerMessage.newBuilder()
                  .setBatch(Batch.newBuilder().addAllMessages(waiting.subList(first, end)))
                  .build());
      for (; first < end; first++) {
        int bytes = waiting.get(first).getSerializedSize();
        waitingBytes -= bytes;
        burstBytes += bytes;
      }
    }
    waiting.subList(0, first).clear();
    charge();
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
    waitingBytes = 0;
    burstBytes = 0;
    waiting.clear();
    charge();
  }
}
