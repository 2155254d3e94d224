package io.cairn.compare.embedded;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.compare.cairn.CairnTarget;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Target;
import java.nio.file.Path;
import java.util.List;

/** Opens a store within this process. The variant names it, and the endpoint is its directory. */
public final class EmbeddedTarget {
  private EmbeddedTarget() {}

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, EmbeddedTarget::open);
  }

  private static Target open(List<String> endpoints, String variant) throws Exception {
    Path directory = Path.of(endpoints.getFirst());
    if (variant.equals("rocksdb")) {
      return new RocksDbTarget(directory);
    }
    CairnClient client = DistributedKVStore.open(directory).client();
    return new CairnTarget(1, client, () -> client);
  }
}
