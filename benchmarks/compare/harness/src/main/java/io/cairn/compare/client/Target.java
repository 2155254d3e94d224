package io.cairn.compare.client;

import java.util.List;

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
