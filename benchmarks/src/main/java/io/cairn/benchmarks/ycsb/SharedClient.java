package io.cairn.benchmarks.ycsb;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import site.ycsb.DBException;

/**
 * The client that all threads of YCSB with the same settings share. The last user closes it.
 * Thread-safe.
 */
final class SharedClient implements AutoCloseable {

  /** Many more locks than threads, so that two keys seldom share a lock. */
  private static final int LOCKS = 1 << 16;

  private static final Map<Settings, SharedClient> OPEN = new HashMap<>();

  private final Settings settings;
  private final CairnClient client;
  private final Object[] locks = new Object[LOCKS];
  private int users;

  private SharedClient(Settings settings, CairnClient client) {
    this.settings = settings;
    this.client = client;
    Arrays.setAll(locks, i -> new Object());
  }

  /**
   * @throws DBException if the settings cannot be used or no node answers
   */
  static SharedClient open(Settings settings) throws DBException {
    synchronized (OPEN) {
      SharedClient shared = OPEN.get(settings);
      if (shared == null) {
        shared = new SharedClient(settings, connect(settings));
        OPEN.put(settings, shared);
      }
      shared.users++;
      return shared;
    }
  }

  /** Makes a first call, so that the client connects before the measurement. */
  private static CairnClient connect(Settings settings) throws DBException {
    CairnClient client = settings.connect();
    try {
      client.status();
      return client;
    } catch (CairnException e) {
      client.close();
      throw new DBException("No node answers at " + settings.endpoints() + ".", e);
    }
  }

  CairnClient client() {
    return client;
  }

  /**
   * Returns the lock to hold while writing this key, so that this process's writes to the key do
   * not interleave.
   */
  Object lockOf(byte[] key) {
    int hash = Arrays.hashCode(key);
    return locks[(hash ^ (hash >>> 16)) & (LOCKS - 1)];
  }

  @Override
  public void close() {
    synchronized (OPEN) {
      users--;
      if (users == 0) {
        OPEN.remove(settings);
        client.close();
      }
    }
  }
}
