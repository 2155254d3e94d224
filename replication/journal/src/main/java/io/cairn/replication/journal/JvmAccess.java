package io.cairn.replication.journal;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.util.List;
import net.openhft.chronicle.core.Jvm;

/**
 * Opens the parts of the JDK that Chronicle Queue needs, if the program was started without the
 * flags for it.
 *
 * <p>Must run before any class of the library is initialised.
 */
final class JvmAccess {
  /** The JVM flags that are needed if this class cannot open the JDK's internal packages. */
  static final String FLAGS =
      "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED"
          + " --add-exports=java.base/sun.nio.ch=ALL-UNNAMED";

  private static final List<String> PACKAGES =
      List.of(
          "java.io",
          "java.lang",
          "java.lang.reflect",
          "java.nio",
          "java.util",
          "jdk.internal.ref",
          "jdk.internal.util",
          "sun.nio.ch");

  private static boolean ensured;

  private JvmAccess() {}

  /**
   * Makes sure that Chronicle Queue can run.
   *
   * @throws IllegalStateException if it cannot, naming the flags that would help
   */
  static synchronized void ensure() {
    if (ensured) {
      return;
    }
    // Jvm.class is only a name here and does not initialise Chronicle Queue.
    Module library = Jvm.class.getModule();
    try {
      if (!isOpen(library)) {
        open(library);
      }
    } catch (Throwable e) {
      throw new IllegalStateException(
          "the log needs access to parts of the JDK: start java with " + FLAGS, e);
    }
    if (!library.isNativeAccessEnabled()) {
      allowNativeAccess();
    }
    ensured = true;
  }

  private static boolean isOpen(Module library) {
    Module base = Object.class.getModule();
    return base.isOpen("java.lang.reflect", library) && base.isExported("sun.nio.ch", library);
  }

  private static void open(Module library) throws Throwable {
    MethodHandles.Lookup lookup = trustedLookup();
    MethodHandle addOpens =
        lookup.findVirtual(
            Module.class,
            "implAddOpens",
            MethodType.methodType(void.class, String.class, Module.class));
    for (String name : PACKAGES) {
      if (Object.class.getModule().getPackages().contains(name)) {
        addOpens.invoke(Object.class.getModule(), name, library);
      }
    }
  }

  /** Enables native access, only to avoid a warning of the JVM. A user's refusal stands. */
  private static void allowNativeAccess() {
    try {
      if (ManagementFactory.getRuntimeMXBean()
          .getInputArguments()
          .contains("--illegal-native-access=deny")) {
        return;
      }
      trustedLookup()
          .findStatic(
              Module.class,
              "implAddEnableNativeAccessToAllUnnamed",
              MethodType.methodType(void.class))
          .invoke();
    } catch (Throwable e) {
      // The JVM warns and continues.
    }
  }

  /**
   * Returns a lookup with access to everything. The JDK hides its constructor, so this calls it the
   * way serialization calls constructors.
   */
  private static MethodHandles.Lookup trustedLookup() throws ReflectiveOperationException {
    Constructor<MethodHandles.Lookup> hidden =
        MethodHandles.Lookup.class.getDeclaredConstructor(Class.class, Class.class, int.class);
    // Loaded by name to avoid a compiler warning. The JDK supports this class (JEP 260).
    Class<?> factoryType = Class.forName("sun.reflect.ReflectionFactory");
    Object factory = factoryType.getMethod("getReflectionFactory").invoke(null);
    Constructor<?> callable =
        (Constructor<?>)
            factoryType
                .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
                .invoke(factory, MethodHandles.Lookup.class, hidden);
    int trusted = -1;
    return (MethodHandles.Lookup) callable.newInstance(Object.class, null, trusted);
  }
}
