package io.cairn.cli;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.rig.AotCache;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the {@link AotCache} of commands and nodes. The launcher runs this class in the background
 * if there is no fitting cache. The training gets the JVM options of this process.
 */
public final class AotCacheBuilder {

  /** In a smaller machine or container, the training could take memory that a node needs. */
  private static final long MIN_MEMORY_BYTES = 3L << 30;

  private AotCacheBuilder() {}

  /**
   * @param args the cache's file, its id, and optionally "beside-node"
   */
  public static void main(String[] args) throws IOException {
    if (args.length > 2
        && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        && system.getTotalMemorySize() < MIN_MEMORY_BYTES) {
      return;
    }
    List<String> training =
        new ArrayList<>(ManagementFactory.getRuntimeMXBean().getInputArguments());
    training.addAll(
        List.of("-cp", System.getProperty("java.class.path"), AotTraining.class.getName()));
    new AotCache(Path.of(args[0]), args[1]).maybeMake(training);
  }
}
