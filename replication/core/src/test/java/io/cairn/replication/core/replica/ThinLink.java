package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * One direction of a link with a bandwidth and a delay. Like TCP, it loses and reorders nothing.
 */
final class ThinLink {
  private static final int HEADER_BYTES = 50;

  private record Message(double arrivalTick, Runnable delivery) {}

  private final int bytesPerTick;
  private final int delayTicks;
  private final Queue<Message> underWay = new ArrayDeque<>();
  private int nowTick;
  private double idleFromTick;
  private long sentBytes;

  ThinLink(int bytesPerTick, int delayTicks) {
    this.bytesPerTick = bytesPerTick;
    this.delayTicks = delayTicks;
  }

  void send(PeerMessage message, Runnable delivery) {
    long bytes = HEADER_BYTES;
    if (message instanceof PeerMessage.Append append) {
      bytes += append.records().stream().mapToLong(LogRecord::lengthBytes).sum();
    }
    sentBytes += bytes;
    idleFromTick = Math.max(idleFromTick, nowTick) + (double) bytes / bytesPerTick;
    underWay.add(new Message(idleFromTick + delayTicks, delivery));
  }

  /** Lets one tick pass, and passes on the deliveries of the messages that have arrived. */
  void tick(Consumer<Runnable> arrivals) {
    nowTick++;
    while (!underWay.isEmpty() && underWay.peek().arrivalTick <= nowTick) {
      arrivals.accept(underWay.remove().delivery);
    }
  }

  long sentBytes() {
    return sentBytes;
  }
}
