package io.cairn.node.peer;

import io.cairn.node.flow.Account;
import io.cairn.peer.v1.Batch;
import io.cairn.peer.v1.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The queue of messages for one other node, which wait until the event loop of that connection (the
 * <i>link</i>) hands them to gRPC. With many busy shards the messages are numerous and small, and
 * gRPC spends more time on each than its replica does, so they are combined into batches. Not
 * thread-safe.
 *
 * <p>If the network is slower than the shards, messages pile up here. The first {@link
 * #BURST_BYTES} of them are free. From that size on the link is <i>congested</i>, and the excess
 * counts against a heap budget that all links share.
 */
final class Outbox {
  /** The largest batch. A larger message is sent on its own. */
  static final int BATCH_BYTES = 256 << 10;

  /**
   * A <i>burst</i>: how much is handed to gRPC before the outbox waits for the stream to report
   * that it is ready again. It is limited because gRPC copies the messages to direct memory.
   */
  static final int BURST_BYTES = 4 << 20;

  private final List<PeerMessage> waiting = new ArrayList<>();
  private final Account backlog;
  private long waitingBytes;

  /** The bytes handed to gRPC since the stream was last found ready. */
  private long burstBytes;

  /** The part of {@link #waitingBytes} that is charged to the shared budget. */
  private long chargedBytes;

  /**
   * @param backlog the heap budget for all congested links, of which one link may take half
   */
  Outbox(Account backlog) {
    this.backlog = backlog;
  }

  boolean isCongested() {
    return waitingBytes >= BURST_BYTES;
  }

  /**
   * Queues a message. If this link has used up its part of the budget, a message with log records
   * is dropped instead, and the shard's leader sends the records again. Other messages are always
   * queued.
   */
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

  /** Brings the charge to the shared budget up to date with the waiting bytes. */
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
