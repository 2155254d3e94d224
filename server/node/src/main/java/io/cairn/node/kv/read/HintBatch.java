package io.cairn.node.kv.read;

import io.cairn.node.shard.Shard;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The keys that the next reads will need, by shard. Only one thread may use it. */
public final class HintBatch {
  private final Map<Shard, List<byte[]>> keys = new HashMap<>();

  public void add(Shard shard, byte[] key) {
    keys.computeIfAbsent(shard, _ -> new ArrayList<>()).add(key);
  }

  /** Passes the keys to {@link KeyValueStore#prefetch}, and returns true if any store does. */
  boolean prefetch() {
    boolean readsDisk = false;
    for (Map.Entry<Shard, List<byte[]>> ofShard : keys.entrySet()) {
      try {
        readsDisk |= ofShard.getKey().store().prefetch(ofShard.getValue());
      } catch (StoreClosedException moved) {
        // The reads will be refused.
      }
    }
    return readsDisk;
  }
}
