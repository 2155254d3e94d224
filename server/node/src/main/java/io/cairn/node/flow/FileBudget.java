package io.cairn.node.flow;

import com.sun.management.UnixOperatingSystemMXBean;
import io.cairn.files.ConnectionTable;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the process's limit of file descriptors among the stores' table files and the
 * connections, and warns before they run out. A node that cannot open a file of its log stops. One
 * thread calls {@link #check}.
 */
public final class FileBudget {
  private static final Logger LOG = LoggerFactory.getLogger(FileBudget.class);

  /** For Java, connections, change feeds and the metadata quorum. */
  static final int NODE_FILES = 400;

  /** A shard's log, and its store without the table files. */
  static final int SHARD_FILES = 15;

  /** RocksDB keeps at least this many table files of a store open. */
  static final int MIN_TABLE_FILES = 10;

  /** Stays free for the files that the node opens until the next check. */
  private static final int SPARE_FILES = 100;

  /** The most connections of the metadata port and the metrics port together. */
  private static final int SMALL_PORT_FILES = 64 + 32;

  private final long limit;

  /** Counts the file descriptors that the process has open. */
  private final LongSupplier open;

  private volatile @Nullable String problem;
  private volatile long mostConnections;
  private final ConnectionTable clients = new ConnectionTable(() -> mostConnections);

  /** The count of client connections that were closed or refused, as of the last check. */
  private long overflows;

  FileBudget(long limit, LongSupplier open) {
    this.limit = limit;
    this.open = open;
    mostConnections = mostConnections(1, 0);
  }

  public static FileBudget ofThisProcess() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
            && system.getMaxFileDescriptorCount() > 0
        ? new FileBudget(system.getMaxFileDescriptorCount(), () -> openFiles(system))
        : new FileBudget(Integer.MAX_VALUE, () -> 0);
  }

  private static long openFiles(UnixOperatingSystemMXBean system) {
    try {
      return system.getOpenFileDescriptorCount();
    } catch (InternalError cannotList) { // counting them takes one more
      return system.getMaxFileDescriptorCount();
    }
  }

  /** The connections of the client port. They get the files that the node does not need itself. */
  public ConnectionTable clients() {
    return clients;
  }

  /** Returns a table for the connections of the peer port. Each other node needs a few. */
  public ConnectionTable newPeerTable() {
    return new ConnectionTable(this::mostPeerConnections);
  }

  private long mostPeerConnections() {
    return Math.clamp(limit / 8, 128, 1_024);
  }

  /**
   * Returns the limit of client connections. It is at least a sixteenth of all descriptors, so a
   * node whose limit is too low for its shards still takes some clients.
   */
  private long mostConnections(int shards, long ownFiles) {
    long spare = SPARE_FILES + SMALL_PORT_FILES + mostPeerConnections();
    return Math.max(limit / 16, limit - Math.max(neededFiles(shards), ownFiles + spare));
  }

  private static long neededFiles(int shards) {
    return NODE_FILES + (long) (SHARD_FILES + MIN_TABLE_FILES) * shards;
  }

  /** Returns how many table files each of this many stores may keep open. */
  public int tableFiles(int shards) {
    long left = limit - NODE_FILES - (long) SHARD_FILES * shards;
    // At least half is left for clients. The share is rounded to a power of two so that it seldom
    // changes, because each change makes the store write a file.
    long forTables = Math.max(0, Math.min(left / 2, left - clients.size()));
    long share = Math.max(MIN_TABLE_FILES, Long.highestOneBit(forTables / shards));
    return (int) Math.min(Integer.MAX_VALUE, share);
  }

  /** Recomputes the limits of the stores and the client port, and updates the warning. */
  public void check(List<KeyValueStore> stores) {
    int shards = Math.max(1, stores.size());
    for (KeyValueStore store : stores) {
      try {
        store.limitOpenFiles(tableFiles(shards));
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("A store keeps its limit of open files for now: {}", failed.getMessage());
      }
    }
    long needed = neededFiles(shards);
    long used = open.getAsLong();
    mostConnections = mostConnections(shards, used - clients.size());
    long turnedAway = clients.overflows() - overflows;
    overflows += turnedAway;
    String found =
        needed <= limit && used <= limit / 10 * 9 && turnedAway == 0
            ? null
            : "The node may open "
                + limit
                + " files, has "
                + used
                + " open, and needs up to "
                + needed
                + " for its "
                + shards
                + " shards and one more for each connection. "
                + (turnedAway == 0
                    ? "It stops if they run out"
                    : "It closes or refuses connections beyond " + mostConnections)
                + ": raise the"
                + " limit (ulimit -n, LimitNOFILE), and restart it.";
    if (found != null && problem == null) {
      LOG.warn(found);
    }
    problem = found;
  }

  /** Says that the files are about to run out, or returns null. May be called from any thread. */
  public @Nullable String problemOrNull() {
    return problem;
  }
}
