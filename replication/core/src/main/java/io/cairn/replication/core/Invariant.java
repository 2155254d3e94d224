package io.cairn.replication.core;

import org.jspecify.annotations.Nullable;

/**
 * The assertions of the protocol, which are always on. A violation is a bug of Cairn, not a mistake
 * of its caller or a fault of the machine. Nobody catches it, and the node stops before it
 * acknowledges anything more.
 */
public final class Invariant {

  private Invariant() {}

  /** Thrown if an invariant does not hold; stops the node. */
  public static final class Violation extends AssertionError {
    private static final long serialVersionUID = 1L;

    Violation(String message) {
      super(message);
    }
  }

  public static void check(boolean holds, String invariant) {
    if (!holds) {
      throw new Violation(invariant);
    }
  }

  /**
   * Throws a {@link Violation} with both values in its message, unless the condition holds.
   * Allocates nothing if it holds.
   */
  public static void check(boolean holds, String invariant, long a, long b) {
    if (!holds) {
      throw new Violation(invariant + ": " + a + ", " + b);
    }
  }

  public static void check(boolean holds, String invariant, long a) {
    if (!holds) {
      throw new Violation(invariant + ": " + a);
    }
  }

  public static void check(boolean holds, String invariant, Object a, Object b) {
    if (!holds) {
      throw new Violation(invariant + ": " + a + ", " + b);
    }
  }

  public static <T> T checkPresent(@Nullable T value, String invariant) {
    if (value == null) {
      throw new Violation(invariant);
    }
    return value;
  }
}
