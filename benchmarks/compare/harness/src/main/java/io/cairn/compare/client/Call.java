package io.cairn.compare.client;

import io.cairn.rig.load.Answer;

/** One asynchronous operation of a store through its own client. */
@FunctionalInterface
public interface Call {

  /**
   * Starts the operation.
   *
   * @param value what a put writes, and what a get must find
   * @param answer may be called on any thread, even before this returns
   */
  void start(byte[] key, byte[] value, Answer answer);

  /** Starts the operation with the key and the value at this index. */
  default void start(Dataset data, int index, Answer answer) {
    start(data.key(index), data.value(index), answer);
  }
}
