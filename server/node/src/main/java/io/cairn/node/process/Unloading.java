package io.cairn.node.process;

import io.cairn.replication.journal.ChronicleSetup;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.runtime.ObjectMethods;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Lets go of what would keep a program's classes loaded after it has closed its last node. */
public final class Unloading {

  private Unloading() {}

  /** May be called at any time: nodes that run or start later are not affected. */
  public static void prepare() {
    ChronicleSetup.endThreadsIfUnused();
    replaceLastRecord();
  }

  /** Java 17 remembers the last record whose methods it has generated. */
  private static void replaceLastRecord() {
    MethodHandle component = MethodHandles.identity(String.class);
    try {
      for (String method : List.of("equals", "hashCode", "toString")) {
        var _ =
            ObjectMethods.bootstrap(
                MethodHandles.lookup(),
                method,
                MethodHandle.class,
                String.class,
                "text",
                component);
      }
    } catch (Throwable refused) {
      LoggerFactory.getLogger(Unloading.class).debug("Java keeps a record of Cairn", refused);
    }
  }
}
