package io.cairn.node.process;

import io.cairn.node.data.NodeStartException;
import java.lang.reflect.Field;

/**
 * Checks that a program's JVM lets Chronicle Queue use {@code sun.misc.Unsafe}. Otherwise the start
 * would fail in a class initializer, with an error that names no cure.
 */
public final class JvmRequirements {

  static final String ADD_MODULES =
      "start java with --add-modules=java.se,jdk.management,jdk.unsupported";

  private JvmRequirements() {}

  public static void check() {
    try {
      Class<?> unsafe = Class.forName("sun.misc.Unsafe");
      Field instance = unsafe.getDeclaredField("theUnsafe");
      instance.setAccessible(true);
      unsafe.getMethod("arrayBaseOffset", Class.class).invoke(instance.get(null), byte[].class);
    } catch (ClassNotFoundException missing) {
      throw lacksModules(missing);
    } catch (ReflectiveOperationException denied) {
      throw new NodeStartException(
          "The write-ahead log needs sun.misc.Unsafe: start java with"
              + " --sun-misc-unsafe-memory-access=allow.",
          denied);
    }
  }

  /** A modular program has only the modules of the JDK that it asks for. */
  static NodeStartException lacksModules(Throwable missing) {
    return new NodeStartException(
        "A node needs more modules of the JDK than this program has: " + ADD_MODULES + ".",
        missing);
  }
}
