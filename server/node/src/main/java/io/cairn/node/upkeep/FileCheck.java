package io.cairn.node.upkeep;

import io.cairn.node.shard.DamagedShards;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reads the files of a replica in small steps, and verifies their checksums: first the tables of
 * its store, then its log. Data that is written after it began is left out. Only one thread may use
 * it.
 */
public final class FileCheck {

  /**
   * How far a check has come. Another process can continue from there.
   *
   * @param table the last table file that was read
   * @param logOffset the offset up to which the log was read
   */
  public record Place(String table, long logOffset) {
    public static final Place START = new Place("", 0);
  }

  private static final long LOG_STEP_BYTES = 1 << 20;

  private final KeyValueStore store;
  private final ReplicaLog log;
  private final Deque<String> tables = new ArrayDeque<>();
  private final long logEndOffset;
  private final boolean isFromStart;
  private Place place;

  /**
   * @throws StoreClosedException if the node does not hold the shard
   */
  public FileCheck(Shard shard, Place from) {
    store = shard.store();
    log = shard.log();
    place = from;
    isFromStart = from.equals(Place.START);
    logEndOffset = log.durableEndOffset();
    if (from.logOffset == 0) {
      store.tableFiles().stream()
          .filter(name -> name.compareTo(from.table) > 0)
          .forEach(tables::add);
    }
  }

  public boolean isDone() {
    return tables.isEmpty() && place.logOffset >= Math.min(logEndOffset, log.endOffset());
  }

  public Place place() {
    return place;
  }

  /**
   * Reads one table or a part of the log, and returns the number of bytes. Damage is thrown, and
   * also reaches {@link DamagedShards}.
   */
  public long step() {
    String table = tables.poll();
    long bytes = table == null ? readLog() : readTable(table);
    if (isFromStart && isDone()) {
      store.onVerified();
      log.onVerified();
    }
    return bytes;
  }

  private long readTable(String table) {
    long bytes = store.verifyFile(table);
    if (tables.isEmpty()) {
      store.verifyManifest();
    }
    place = new Place(table, 0);
    return bytes;
  }

  private long readLog() {
    long bytes = 0;
    long offset = Math.max(place.logOffset, log.startOffset());
    try (ReplicaLog.Reader reader = log.readFiles(offset)) {
      while (bytes < LOG_STEP_BYTES) {
        LogRecord record = reader.nextOrNull();
        if (record == null) {
          break;
        }
        bytes += record.lengthBytes();
        offset = record.endOffset();
      }
    } catch (ReplicaLog.OffsetOutOfRangeException trimmedOrCut) {
      // The next step continues with what is left.
    }
    place = new Place(place.table, offset);
    return bytes;
  }
}
