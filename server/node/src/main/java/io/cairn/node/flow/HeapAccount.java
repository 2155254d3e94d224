package io.cairn.node.flow;

import io.cairn.node.config.NodeConfig;
import java.util.Arrays;

/**
 * The heap that a node's work may fill. Each {@link Use} has an {@link Account} that gets what the
 * others have left, so an idle node has room for any one kind of burst, and all kinds together
 * still fit. {@link HeapBudget} has the sizes. Thread-safe.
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
  private final long totalBytes;
  private final Account[] accounts;

  public HeapAccount(HeapBudget budget) {
    this.budget = budget;
    totalBytes = budget.accountBytes();
    accounts =
        Arrays.stream(Use.values())
            .map(use ->
                new Account(budget.reservedBytes(use), budget.mostBytes(use), () -> leftFor(use)))
            .toArray(Account[]::new);
  }

  public static HeapAccount ofThisProcess(NodeConfig config) {
    return new HeapAccount(HeapBudget.ofThisProcess(config));
  }

  public HeapBudget budget() {
    return budget;
  }

  @SuppressWarnings("EnumOrdinal") // each request may walk the array
  public Account of(Use use) {
    return accounts[use.ordinal()];
  }

  /**
   * Returns what the other kinds of work leave for this one. Each of them counts with what it uses,
   * but at least with its guaranteed reserve.
   */
  private long leftFor(Use use) {
    long leftBytes = totalBytes;
    for (Account other : accounts) {
      leftBytes -= other == of(use) ? 0 : Math.max(other.reserved(), other.used().get());
    }
    return leftBytes;
  }

  public void onShards(long count) {
    of(Use.SHARDS).used().set(count * HeapBudget.SHARD_BYTES);
  }

  /**
   * True if a watch must be ended to make room. The overhead of a new shard is never refused, so
   * shards and watches together can come to exceed the heap that is not reserved for other work.
   * Waiting would not help then, because both keep their memory for as long as they are open.
   */
  public boolean displacesWatches() {
    Account watches = of(Use.WATCHES);
    long unreservedBytes = totalBytes - Arrays.stream(accounts).mapToLong(Account::reserved).sum();
    return watches.used().get() - watches.reserved()
        > Math.max(0, unreservedBytes - of(Use.SHARDS).used().get());
  }
}
