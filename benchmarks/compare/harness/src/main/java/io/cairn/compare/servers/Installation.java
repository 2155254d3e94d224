package io.cairn.compare.servers;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The locations of the programs.
 *
 * @param home the folder {@code benchmarks/compare}
 * @param cairn the folder of Cairn's distribution
 * @param temporary a folder where libraries may unpack files, because a killed process leaves them
 *     behind
 */
public record Installation(Path home, Path cairn, Path temporary) {

  /** The flags that Cairn's launcher sets for a node. All other Java processes get the same. */
  private static final List<String> JVM_FLAGS = List.of("-Xms64m", "-Xmx1g", "-XX:+UseParallelGC");

  /** With protobuf, because the messages of a release may need its version. */
  private static final String CLIENT_JARS =
      "{cairn-server-client,cairn-server-api,cairn-replication-core,protobuf-java}-*.jar";

  /**
   * Returns the command that runs a class of a module with that module's libraries.
   *
   * @param arguments of its main method
   */
  public List<String> java(String module, String mainClass, List<String> arguments)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_FLAGS);
    command.add("-Djava.io.tmpdir=" + temporary);
    command.add("-cp");
    command.add(
        home.resolve(module).resolve("target/classes")
            + ":"
            + cairnClient(module)
            + libraries(module));
    command.add(mainClass);
    command.addAll(arguments);
    return command;
  }

  /** The client comes from the distribution, so that another build is measured with its own. */
  private String cairnClient(String module) throws IOException {
    StringBuilder path = new StringBuilder();
    if (module.equals("cairn")) {
      try (var jars = Files.newDirectoryStream(cairn.resolve("lib"), CLIENT_JARS)) {
        jars.forEach(jar -> path.append(jar).append(':'));
      }
    }
    return path.toString();
  }

  private String libraries(String module) throws IOException {
    return Files.readString(home.resolve(module).resolve("target/classpath")).strip();
  }

  /** The version of a library in a module's class path. */
  String libraryVersion(String module, String artifact) throws IOException {
    Matcher jar =
        Pattern.compile("/" + Pattern.quote(artifact) + "-([^/:]+)\\.jar")
            .matcher(libraries(module));
    return jar.find() ? jar.group(1) : "?";
  }

  /** The first line that a program prints. */
  static String firstLine(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    return output(process).lines().findFirst().orElse("?");
  }

  /**
   * Runs a program to its end, and returns its output.
   *
   * @throws IOException if it fails; the message has its output
   */
  public static String run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String text = output(process);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + ": " + text.strip());
    }
    return text;
  }

  private static String output(Process process) throws IOException {
    try (InputStream output = process.getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
