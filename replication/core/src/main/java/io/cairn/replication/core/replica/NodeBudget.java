package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.ShardQuotas;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The memory budget that all replicas of a node share, in addition to the limits in each replica's
 * {@link ReplicaOptions}. The rules are in docs/internals/replica-protocol.md. Thread-safe.
 *
 * <p>It limits the heap of the <i>pending</i> writes, those that are not in a store yet. It also
 * divides the memory for <i>retry windows</i> among the replicas: each replica remembers the ids of
 * its most recent writes to recognise retries, and keeps their log records to rebuild those ids
 * after a restart. Each replica opens an {@link Account}, reports its usage there, and asks the
 * account before it takes more writes.
 */
public final class NodeBudget {
  /**
   * The maximum heap per write in a {@code RetryWindow}, including its entry in {@code
   * KeptRecords}.
   */
  public static final int WINDOW_ENTRY_BYTES = 80;

  /**
   * Each retry window may have this many operations, however idle its shard is, unless memory is
   * short or its own maximum is lower.
   */
  private static final int AMPLE_WINDOW = 10_000;

  private static final long MIN_IN_FLIGHT_BYTES = 1 << 20;

  /**
   * Within a step, a replica updates the shared counter once its usage has grown by this many
   * bytes.
   */
  private static final long MAX_UNREPORTED_BYTES = 64 << 10;

  /**
   * @param pendingBytes heap of the writes that are not in a store; beyond it leaders refuse writes
   * @param followerBytes the same heap; beyond it followers drop records. It is higher, or two full
   *     nodes would each wait for the other to take its records.
   * @param windowOperations the size of all retry windows
   * @param windowLogBytes the log that is kept to rebuild them
   */
  public record Limits(
      long pendingBytes, long followerBytes, long windowOperations, long windowLogBytes) {
    /** The limits of a node whose heap is so large that only the options count. */
    public static Limits of(ReplicaOptions options) {
      return new Limits(options.maxUnappliedBytes(), 1L << 50, 1L << 50, 1L << 50);
    }
  }

  private final Limits limits;

  /**
   * Divides a limit among the replicas: one half equally, and the other half by their recent work.
   */
  private final ShardQuotas shares = new ShardQuotas();

  private final AtomicLong usedBytes;
  private final LongSupplier roomBytes;
  private final long replicationBytes;

  /**
   * The part of {@link #usedBytes} that holds writes which a failover has truncated (<i>cut
   * off</i>) from the logs, until they are offered to the new leaders. It is freed only by
   * appending these writes to a log again, so it must not stop a follower from appending.
   */
  private final AtomicLong allCutOffBytes = new AtomicLong();

  public NodeBudget(Limits limits) {
    this(limits, new AtomicLong(), limits::followerBytes, 0);
  }

  /**
   * Creates a budget that shares the heap with the node's other work.
   *
   * @param usedBytes the counter in which the node sees {@link #usedBytes()}
   * @param roomBytes what the other work leaves for writes now; it lowers the limits
   * @param replicationBytes what followers may take beyond that room
   */
  public NodeBudget(
      Limits limits, AtomicLong usedBytes, LongSupplier roomBytes, long replicationBytes) {
    this.limits = limits;
    this.usedBytes = usedBytes;
    this.roomBytes = roomBytes;
    this.replicationBytes = replicationBytes;
  }

  private long pendingBytes() {
    return Math.min(limits.pendingBytes, roomBytes.getAsLong());
  }

  private long followerBytes() {
    return Math.min(limits.followerBytes, roomBytes.getAsLong() + replicationBytes);
  }

  /**
   * Divides the limits as if at least this many replicas were open, so that the first ones to open
   * leave enough for the rest.
   */
  public void expect(int replicas) {
    shares.expect(replicas);
  }

  /** Returns the heap of the writes that are not in a store yet. */
  public long usedBytes() {
    return usedBytes.get();
  }

  /** Opens the account of a new replica. */
  public Account open() {
    return new Account();
  }

  /** The part of one replica. Only for the thread that steps it. */
  public final class Account implements AutoCloseable {
    private final ShardQuotas.Share share = shares.join();

    /** The heap of pending writes that this account has added to the node's counter. */
    private long reportedBytes;

    /** This account's part of {@code allCutOffBytes}. */
    private long cutOffBytes;

    private boolean closed;

    private Account() {}

    /** Sets the heap that the replica's pending writes take. */
    void use(long ownBytes) {
      if (ownBytes != reportedBytes && !closed) {
        usedBytes.addAndGet(ownBytes - reportedBytes);
        reportedBytes = ownBytes;
      }
    }

    /** Sets the heap of its {@link TruncatedWrites}. */
    void useForCutOff(long bytes) {
      if (bytes != cutOffBytes && !closed) {
        usedBytes.addAndGet(bytes - cutOffBytes);
        allCutOffBytes.addAndGet(bytes - cutOffBytes);
        cutOffBytes = bytes;
      }
    }

    /** Returns the usage of the whole node, given this replica's current usage. */
    private long nodeBytes(long ownBytes) {
      if (ownBytes - reportedBytes > MAX_UNREPORTED_BYTES) {
        use(ownBytes);
      }
      return usedBytes.get() - reportedBytes + ownBytes;
    }

    /**
     * True if a leader whose pending writes take {@code ownBytes} may accept {@code bytes} more. A
     * leader without pending writes accepts any size while any memory is free.
     */
    boolean mayAccept(long ownBytes, long bytes) {
      long most = pendingBytes();
      long free = most - nodeBytes(ownBytes);
      return ownBytes == 0 ? free > 0 : mayGrow(ownBytes, free - bytes, most / 4);
    }

    /**
     * True if a follower may append a record, or if a leader may accept writes that no client waits
     * for.
     *
     * <p>A replica whose pending records are all uncommitted cannot free memory without the help of
     * other nodes, so it gets the higher limit of followers. A replica that only waits for its
     * store is held to the limit of leaders, with a smaller reserve.
     *
     * @param waitsForStore true if it has committed records, so that it frees memory without help
     */
    boolean mayFollow(long ownBytes, boolean waitsForStore) {
      long used = nodeBytes(ownBytes);
      if (!waitsForStore) {
        return used - allCutOffBytes.get() < followerBytes();
      }
      long most = pendingBytes();
      return mayGrow(ownBytes, most - used, most / 8);
    }

    /**
     * True if a replica may use more memory. A replica takes at most twice what it leaves free
     * beyond the reserve, so that a stuck replica does not starve the others. For example, with a
     * limit of 100 MB and a reserve of 25 MB, a stuck leader among idle shards stops at 50 MB.
     *
     * <p>A replica may use the reserve too while it has no more than an equal part of it, or if it
     * is the node's only replica.
     *
     * @param freeBytes what the node has left below its limit, including the reserve
     */
    private boolean mayGrow(long ownBytes, long freeBytes, long reserveBytes) {
      return freeBytes >= 0
          && (ownBytes <= 2 * (freeBytes - reserveBytes)
              || shares.count() == 1
              || ownBytes <= reserveBytes / shares.count());
    }

    /** True if the replica could not double its usage. */
    boolean isTight(long ownBytes) {
      long most = pendingBytes();
      return !mayGrow(2 * ownBytes, most - nodeBytes(ownBytes) - ownBytes, most / 4);
    }

    /** Reports the replica's recent work, by which its share of the limits grows. */
    void onTick(long newOperations) {
      share.onTick(newOperations);
    }

    /**
     * Returns this replica's share of the operations in retry windows, up to the given maximum. The
     * total to divide allows twice {@code AMPLE_WINDOW} for each replica, because only half of it
     * is divided equally.
     */
    int windowOperations(int most) {
      long wanted = Math.max(most, 2L * AMPLE_WINDOW * shares.count());
      return (int) Math.max(1, Math.min(most, share.of(Math.min(wanted, limits.windowOperations))));
    }

    /**
     * Returns its share of the log that is kept to rebuild retry windows, up to the given maximum.
     */
    long windowLogBytes(long most) {
      return Math.min(most, share.of(limits.windowLogBytes));
    }

    /** Returns its part of the bytes that may be on their way to another node. */
    long inFlightBytes(long ofNode) {
      return Math.min(ofNode, Math.max(MIN_IN_FLIGHT_BYTES, share.of(ofNode)));
    }

    /** Returns {@link NodeBudget#usedBytes}. */
    public long usedByNodeBytes() {
      return usedBytes();
    }

    /** Gives everything back. Call it when the replica has stopped. */
    @Override
    public void close() {
      use(0);
      useForCutOff(0);
      closed = true;
      share.leave();
    }
  }
}
