package io.cairn.compare.client;

/** A feature of a store as a program uses it from blocking threads. See {@link Target#open}. */
@FunctionalInterface
public interface Feature {
  /**
   * Makes one call, and returns whether its result was right.
   *
   * @param thread the caller's number, from 0 on
   */
  boolean call(int thread) throws Exception;

  /** Ends the watches and connections that the feature has opened. */
  default void close() throws Exception {}

  /** Returns the same feature, which closes these resources with itself. */
  default Feature closing(Iterable<? extends AutoCloseable> resources) {
    Feature calls = this;
    return new Feature() {
      @Override
      public boolean call(int thread) throws Exception {
        return calls.call(thread);
      }

      @Override
      public void close() throws Exception {
        calls.close();
        for (AutoCloseable resource : resources) {
          resource.close();
        }
      }
    };
  }
}
