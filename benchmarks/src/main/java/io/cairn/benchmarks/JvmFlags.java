package io.cairn.benchmarks;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A benchmark's JVM flags: those that the libraries need (from the root pom), and those that reduce
 * logging.
 */
final class JvmFlags {
  private JvmFlags() {}

  static List<String> read() throws IOException {
    return List.of(Resources.read("jvm-flags.txt").strip().split("\\s+"));
  }

  /**
   * Sets the flags that are system properties, because {@code java -jar} started this process
   * without them.
   */
  static void setProperties() throws IOException {
    for (String flag : read()) {
      int equals = flag.indexOf('=');
      if (flag.startsWith("-D") && equals > 0) {
        System.setProperty(flag.substring(2, equals), flag.substring(equals + 1));
      }
    }
  }

  /** JMH options that pass the flags to every fork, followed by the given options. */
  static List<String> asJmhOptions(List<String> options) throws IOException {
    List<String> all = new ArrayList<>(List.of("-jvmArgsAppend", String.join(" ", read())));
    all.addAll(options);
    return all;
  }
}
