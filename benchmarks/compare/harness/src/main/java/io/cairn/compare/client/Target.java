package io.cairn.compare.client;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A store, through its own client. */
public interface Target extends AutoCloseable {

  /** Connects targets. */
  @FunctionalInterface
  interface Factory {
    /**
     * Creates the client, which may connect later.
     *
     * @param endpoints "host:port" of each node
     * @param variant how to use the client, where there is more than one way
     */
    Target connect(List<String> endpoints, String variant) throws Exception;
  }

  /** Returns the certificate authority that the variant "tls=FILE" names. */
  static @Nullable Path authorityOrNull(String variant) {
    return variant.startsWith("tls=") ? Path.of(variant.substring("tls=".length())) : null;
  }

  /**
   * Returns the store's call for an operation.
   *
   * @throws IllegalArgumentException if the store has no match
   */
  Call call(Operation operation) throws Exception;

  /**
   * Returns the store's call for an operation on several keys. For YCSB_E that is a scan, which
   * must find exactly the given entries. PUT_TWO takes up to 128 entries, and also loads large data
   * sets.
   *
   * @throws IllegalArgumentException if the store has no match
   */
  default GroupCall groupCall(Operation operation) throws Exception {
    throw new IllegalArgumentException("there is no call for " + operation);
  }

  /**
   * Prepares a feature for {@code run interfaces}. Each call checks its result.
   *
   * <ul>
   *   <li>get, put, increment, bounded-increment: one random key
   *   <li>multi-get: 100 random keys
   *   <li>page, scan: 10 or 1,000 entries from a random key on
   *   <li>put-all: all entries, by the client's fastest bulk write
   *   <li>transact: reads two random keys, and writes them back
   *   <li>lock: see {@link Contention}
   *   <li>watch, watchers: see {@link Watchers}
   *   <li>session-read, cache-get, cache-put: through a framework's interface
   * </ul>
   *
   * The features async-get and async-put are those of {@link #call}.
   *
   * @param threads how many threads will call
   * @throws IllegalArgumentException if the store has no match
   */
  default Feature open(String feature, int threads, Entries entries) throws Exception {
    throw new IllegalArgumentException("there is no feature " + feature);
  }

  /** Names the libraries that the store's own version does not. */
  default String version() {
    return "Java " + Runtime.version();
  }

  /** Returns the version in the name of the jar that has this class. */
  static String jarVersion(Class<?> type) {
    String jar = type.getProtectionDomain().getCodeSource().getLocation().getPath();
    return jar.replaceAll(".*-(\\d[^/]*)\\.jar", "$1");
  }

  /** Ends what a call has set up, because an open watch would slow down the next load. */
  default void endLoad() {}

  /**
   * True if all nodes run and are in sync.
   *
   * @throws Exception if this is not known yet
   */
  boolean isReady() throws Exception;

  /** The endpoint of the leader. */
  default String leader() throws Exception {
    throw new UnsupportedOperationException("the leader is not known");
  }

  @Override
  void close();
}
