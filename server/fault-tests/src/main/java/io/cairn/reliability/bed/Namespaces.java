package io.cairn.reliability.bed;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Starts a program as the first process of new namespaces for the network, mounts and processes.
 * However the run ends, the kernel then removes all that it has set up. Needs root.
 */
public final class Namespaces {
  private static final String OUTER_MOUNTS = "cairn.outer.mounts";

  private Namespaces() {}

  /** Returns the run's exit code. */
  public static int run(Class<?> main, List<String> arguments, Consumer<String> lines)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(Hosts.JAVA_OPTIONS);
    command.addAll(List.of("-Xmx2g", "-XX:+UseSerialGC", "-D" + OUTER_MOUNTS + "=" + mounts()));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(arguments);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (BufferedReader output = process.inputReader()) {
      output.lines().forEach(lines);
      return process.waitFor();
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * Checks that {@link #run} has started this process, and makes it end with that caller. An
   * uncaught exception in any thread ends it with exit code 2.
   */
  public static void bindToCaller() throws IOException {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      failure.printStackTrace();
      Runtime.getRuntime().halt(2);
    });
    if (System.getProperty(OUTER_MOUNTS, mounts()).equals(mounts())) {
      throw new IllegalStateException(
          "The run would change this machine's network. Start it through Namespaces.");
    }
    new Thread(Namespaces::haltAtEndOfInput, "caller").start();
  }

  private static void haltAtEndOfInput() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException broken) {
      // The caller is gone in this case too.
    }
    Runtime.getRuntime().halt(2);
  }

  private static String mounts() throws IOException {
    return Files.readSymbolicLink(Path.of("/proc/self/ns/mnt")).toString();
  }
}
