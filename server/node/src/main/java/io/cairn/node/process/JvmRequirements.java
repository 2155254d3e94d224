package io.cairn.node.process;

import io.cairn.node.data.NodeStartException;
import io.cairn.replication.journal.ChronicleSetup;
import java.lang.reflect.Field;

/**
 * Prepares a program's JVM for a node, and says what to do if it does not let Chronicle Queue use
 * {@code sun.misc.Unsafe}. Otherwise the start would fail in a class initializer.
 */
public final class JvmRequirements {

  static final String ADD_MODULES =
      "start java with --add-modules=java.se,jdk.management,jdk.unsupported";

  private JvmRequirements() {}

  /** Must run before a native library is loaded, of which the JVM would otherwise warn. */
  public static void check() {
    try {
      ChronicleSetup.ensure();
    } catch (RuntimeException | LinkageError failed) {
      checkUnsafe();
      throw failed;
    }
  }

  /** Runs only after a failure, because the JVM's warning names the first user of the class. */
  private static void checkUnsafe() {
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
