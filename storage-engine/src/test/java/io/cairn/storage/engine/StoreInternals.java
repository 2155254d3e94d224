package io.cairn.storage.engine;

import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.table.TableIndexes;

/** Lets the tests of the lower packages reach the parts of a whole store. */
public final class StoreInternals {
  private StoreInternals() {}

  public static RocksHandles handles(RocksDbStore store) {
    return store.parts().handles;
  }

  public static StoreRows rows(RocksDbStore store) {
    return store.parts().rows;
  }

  public static TableIndexes indexes(RocksDbStore store) {
    return store.parts().indexes;
  }

  /** Closes a store without flushing, which leaves the files as a crash would. */
  public static void crash(RocksDbStore store) {
    store.parts().close(() -> {});
  }
}
