package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that a node's work may fill, as one account. Each {@link Use} has a reserve that is
 * always there for it, and a maximum. Between the two it gets what the others have left, so an idle
 * node has room for any one kind of burst, and all kinds together still fit. {@link HeapBudget} has
 * the sizes. Any thread.
 */
public final class HeapAccount {
  /** A kind of work that draws on the account. */
  public enum Use {
    /** The fixed overhead of shards. It is never refused, but displaces watches. */
    SHARDS,
    /** Requests and their answers. */
    REQUESTS,
    /** Writes that are not in a store yet. */
    WRITES,
    /** The records that wait for slow peers. */
    PEER_BACKLOG,
    /** The keys and positions of open watches. */
    WATCHES,
    /** The events that forwarded watches have received and not yet passed on. */
    FORWARDED_EVENTS,
    /** The log readers that watches keep between two messages. */
    LOG_READERS,
    /** The buffers that stores keep between two batches. */
    BATCH_BUFFERS
  }

  private final HeapBudget budget;
  private final Map<Use, Part> parts = new EnumMap<>(Use.class);

  public HeapAccount(HeapBudget budget) {
    this.budget = budget;
    Part[] all = new Part[Use.values().length];
    for (Use use : Use.values()) {
      parts.put(
          use,
          new Part(all, budget.accountBytes(), budget.reservedBytes(use), budget.mostBytes(use)));
    }
    parts.values().toArray(all);
  }

  public static HeapAccount ofThisProcess(NodeConfig config) {
    return new HeapAccount(HeapBudget.ofThisProcess(config));
  }

  public HeapBudget budget() {
    return budget;
  }

  public Part of(Use use) {
    return Objects.requireNonNull(parts.get(use));
  }

  /** True if the shards have grown into what watches hold, so that waiting does not help. */
  public boolean displacesWatches() {
    Part watches = of(Use.WATCHES);
    long leftBytes = watches.totalBytes - of(Use.SHARDS).usedBytes.get();
    for (Part other : watches.parts) {
      leftBytes -= other == watches ? 0 : other.reservedBytes;
    }
    return watches.usedBytes.get() > Math.max(watches.reservedBytes, leftBytes);
  }

  /** The bytes of one use. Each use has its own counter, which the others only read. */
  public static final class Part {
    private final Part[] parts;
    private final long totalBytes;
    private final long reservedBytes;
    private final long mostBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    private Part(Part[] parts, long totalBytes, long reservedBytes, long mostBytes) {
      this.parts = parts;
      this.totalBytes = totalBytes;
      this.reservedBytes = Math.min(reservedBytes, mostBytes);
      this.mostBytes = mostBytes;
    }

    /** Returns a part with a fixed limit, which belongs to no account. */
    public static Part fixed(long bytes) {
      return new Part(new Part[0], bytes, bytes, bytes);
    }

    /** The counter itself. Whoever raises it must heed {@link #limitBytes}. */
    public AtomicLong usedBytes() {
      return usedBytes;
    }

    /** The limit on a node that does nothing else. */
    public long mostBytes() {
      return mostBytes;
    }

    /** Returns how much this use may hold now, including what it holds already. */
    public long limitBytes() {
      return limitBytes(0);
    }

    /** Like {@link #limitBytes()}, if the maximum of this use were so much higher. */
    public long limitBytes(long moreBytes) {
      long leftBytes = totalBytes;
      for (Part other : parts) {
        if (other != this) {
          leftBytes -= Math.max(other.reservedBytes, other.usedBytes.get());
        }
      }
      return Math.max(reservedBytes, Math.min(mostBytes + moreBytes, leftBytes));
    }

    /** True if this use may hold so much now. Within its reserve, no other counter is read. */
    public boolean allows(long bytes) {
      return bytes <= reservedBytes || bytes <= limitBytes();
    }

    /** Returns false, and takes nothing, if the bytes do not fit. */
    public boolean tryTake(long bytes) {
      if (allows(usedBytes.addAndGet(bytes))) {
        return true;
      }
      giveBack(bytes);
      return false;
    }

    public void giveBack(long bytes) {
      usedBytes.addAndGet(-bytes);
    }
  }
}
