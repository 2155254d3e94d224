package io.cairn.node.shard;

import com.google.common.reflect.Reflection;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.storage.KeyValueStore;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;

/** One shard with a real log, and a store that the test provides. */
public class TestEngines implements PlainEngines {
  private final Path logDirectory;
  private final KeyValueStore store;

  public TestEngines(Path logDirectory, KeyValueStore store) {
    this.logDirectory = logDirectory;
    this.store = store;
  }

  /** Wraps the store, so that {@code comes} runs before each call of the named method. */
  static KeyValueStore before(KeyValueStore store, String method, Runnable comes) {
    return Reflection.newProxy(
        KeyValueStore.class,
        (proxy, called, arguments) -> {
          if (called.getName().equals(method)) {
            comes.run();
          }
          try {
            return called.invoke(store, arguments);
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        });
  }

  /** Wraps the store, so that it reports this backlog. */
  static KeyValueStore withBacklog(KeyValueStore store, int backlog) {
    return Reflection.newProxy(
        KeyValueStore.class,
        (proxy, called, arguments) ->
            called.getName().equals("backlog") ? backlog : called.invoke(store, arguments));
  }

  @Override
  public KeyValueStore openStore(int shard) {
    return store;
  }

  @Override
  public ReplicaLog openLog(int shard) {
    return ChronicleLog.open(
        logDirectory, new JournalOptions(32 << 20, 32 << 20, 0, 16 << 20, 4 << 20, 0), null);
  }

  @Override
  public void close() {}
}
