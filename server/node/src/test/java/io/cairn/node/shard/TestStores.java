package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.fail;

import com.google.common.reflect.Reflection;
import io.cairn.files.DurableFiles;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Opens empty stores for a test, and closes and deletes them when it has ended. */
public final class TestStores implements AfterEachCallback {
  /** For engines of which a test needs only the log. */
  public static final KeyValueStore UNUSED =
      Reflection.newProxy(
          KeyValueStore.class, (store, method, arguments) -> fail("the store is used"));

  private final StoreOptions options = StoreOptions.defaults();
  private final StoreResources resources = StoreResources.open(options);
  private final Map<Path, KeyValueStore> opened = new HashMap<>();

  synchronized KeyValueStore open() {
    try {
      Path folder = Files.createTempDirectory("cairn-store");
      KeyValueStore store = RocksDbStore.open(folder.resolve("store"), options, resources);
      opened.put(folder, store);
      return store;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) throws IOException {
    opened.values().forEach(KeyValueStore::close);
    resources.close();
    for (Path folder : opened.keySet()) {
      DurableFiles.delete(folder);
    }
  }
}
