package io.cairn.rig.load;

/** The asynchronous operations of a load. */
@FunctionalInterface
public interface Operations {
  /**
   * Starts one operation without blocking. An exception counts as its failure.
   *
   * @param number counts the operations of one loop, from 0
   * @param answer may be called on any thread, even before this returns
   */
  void start(long number, Answer answer);
}
