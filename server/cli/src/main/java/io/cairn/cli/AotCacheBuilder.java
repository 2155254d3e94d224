package io.cairn.cli;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.rig.AotCache;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes two {@link AotCache}s: a small one for commands, and one for nodes. The launcher runs this
 * class in the background if either does not fit. The trainings get the JVM options of this
 * process.
 */
public final class AotCacheBuilder {

  /** In a smaller machine or container, the training could take memory that a node needs. */
  private static final long MIN_MEMORY_BYTES = 3L << 30;

  private AotCacheBuilder() {}

  /**
   * @param args the beginning of the caches' file names, their id, and optionally "beside-node"
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    if (args.length > 2
        && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        && system.getTotalMemorySize() < MIN_MEMORY_BYTES) {
      return;
    }
    List<String> options = ManagementFactory.getRuntimeMXBean().getInputArguments();
    maybeMake(
        args[0] + "-commands.aot", args[1], training(options, CommandTraining.class, options));
    maybeMake(args[0] + "-node.aot", args[1], training(options, NodeTraining.class, List.of()));
  }

  private static void maybeMake(String cache, String id, List<String> training)
      throws IOException, InterruptedException {
    AotCache made = new AotCache(Path.of(cache), id);
    if (made.maybeMake(training)) {
      made.writeChecksum();
    }
  }

  private static List<String> training(List<String> options, Class<?> main, List<String> args) {
    List<String> words = new ArrayList<>(options);
    words.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    words.addAll(args);
    return words;
  }
}
