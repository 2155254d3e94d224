package io.cairn.compare.embedded;

import io.cairn.compare.client.Call;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** RocksDB with its defaults, except that each write of a feature is fsynced. */
final class RocksDbTarget implements Target {
  static {
    RocksDB.loadLibrary();
  }

  private final Options options = new Options().setCreateIfMissing(true);
  private final WriteOptions synced = new WriteOptions().setSync(true);
  private final RocksDB db;

  RocksDbTarget(Path directory) throws RocksDBException {
    this.db = RocksDB.open(options, directory.toString());
  }

  /** Only fills the store, and so needs no fsync. */
  @Override
  public Call call(Operation operation) {
    if (operation != Operation.STRONG_PUT) {
      throw new IllegalArgumentException("there is no call for " + operation);
    }
    return (key, value, answer) -> {
      try {
        db.put(key, value);
        answer.succeeded();
      } catch (RocksDBException failed) {
        answer.failed(failed);
      }
    };
  }

  @Override
  public Feature open(String feature, int threads, Entries entries) {
    return switch (feature) {
      case "get" ->
          _ -> {
            Entry entry = entries.any();
            return Arrays.equals(db.get(entry.key()), entry.value());
          };
      case "put" ->
          _ -> {
            Entry entry = entries.any();
            db.put(synced, entry.key(), entry.value());
            return true;
          };
      case "multi-get" ->
          _ -> {
            List<Entry> some = entries.some(Entries.MULTI_GET_KEYS);
            return Entries.haveValues(some, db.multiGetAsList(Entries.keys(some)));
          };
      case "put-all" ->
          _ -> {
            try (WriteBatch batch = new WriteBatch()) {
              for (Entry entry : entries.all()) {
                batch.put(entry.key(), entry.value());
              }
              db.write(synced, batch);
            }
            return true;
          };
      default -> throw new IllegalArgumentException("there is no feature " + feature);
    };
  }

  @Override
  public String version() {
    return "RocksDB " + RocksDB.rocksdbVersion();
  }

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public void close() {
    db.close();
    synced.close();
    options.close();
  }
}
