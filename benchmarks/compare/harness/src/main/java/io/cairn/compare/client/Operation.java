package io.cairn.compare.client;

import java.util.Arrays;

/** The kinds of operations. Each {@link Target} maps them to its store's closest equivalents. */
public enum Operation {
  /**
   * Returns when the value is on the disks of all nodes, or of a majority if the store offers no
   * more.
   */
  STRONG_PUT,
  /** Returns when the value is on the disk of the called node. */
  EVENTUAL_PUT,
  /**
   * A STRONG_PUT that happens only if the key has a certain value. The benchmark always expects the
   * right one.
   */
  CONDITIONAL_PUT,
  /**
   * Reads a key, and then does a STRONG_PUT if nobody has written the key since. Otherwise it
   * retries.
   */
  TRANSACT,
  /**
   * Like {@link #TRANSACT}, but with two keys: the key and its {@link #counterpart}. A sharded
   * store has them in different shards.
   */
  TRANSFER,
  /** Like {@link #TRANSACT}, but with two random keys of the data set. */
  TRANSACT_TWO,
  /** A transaction that puts two random keys of the data set, and reads nothing. */
  PUT_TWO,
  /**
   * STRONG_PUTs that the application hands over in groups, two of which are in flight. Each entry
   * counts as an operation.
   */
  PUT_ALL,
  /** Adds 1 to a number, as durably as a STRONG_PUT. */
  INCREMENT,
  /** A STRONG_PUT that ends when a watch of all keys has reported it to the same client. */
  WATCHED_PUT,
  /** A linearizable read. */
  STRONG_GET,
  /** A read of one node's data, which may be out of date. */
  EVENTUAL_GET,
  /** A STRONG_GET of 100 random keys in one call, which counts as one operation. */
  MULTI_GET,
  /** The mix of YCSB's workload A: half STRONG_GET, half STRONG_PUT. See {@link Ycsb}. */
  YCSB_A,
  /** The same with 95 % gets. */
  YCSB_B,
  /** The same with gets alone. */
  YCSB_C,
  /** 95 % linearizable scans of 1 to 100 keys, and 5 % STRONG_PUT. */
  YCSB_E;

  /** The first byte of every {@link #counterpart} key, and of no other key. */
  public static final char COUNTERPARTS = 'z';

  /** Returns how many keys one operation writes, on average. */
  public double writtenKeys() {
    return switch (this) {
      case STRONG_GET, EVENTUAL_GET, MULTI_GET, YCSB_C -> 0;
      case YCSB_B, YCSB_E -> 0.05;
      case YCSB_A -> 0.5;
      case TRANSFER, TRANSACT_TWO, PUT_TWO -> 2;
      case STRONG_PUT, EVENTUAL_PUT, CONDITIONAL_PUT, TRANSACT, PUT_ALL, INCREMENT, WATCHED_PUT ->
          1;
    };
  }

  /** Returns the second key of a transfer. */
  public static byte[] counterpart(byte[] key) {
    byte[] counterpart = new byte[key.length + 1];
    counterpart[0] = COUNTERPARTS;
    System.arraycopy(key, 0, counterpart, 1, key.length);
    return counterpart;
  }

  /** Returns the key of the counter that INCREMENT uses for a key of the data set. */
  public static byte[] counter(byte[] key) {
    byte[] counter = Arrays.copyOf(key, key.length + 1);
    counter[key.length] = 'n';
    return counter;
  }
}
