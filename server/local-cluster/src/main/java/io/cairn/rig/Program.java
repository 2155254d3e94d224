package io.cairn.rig;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The command that runs a node. Tests vary it to use network namespaces, faulty disks or other
 * releases.
 */
@FunctionalInterface
public interface Program {
  /** Returns a new command for each start. The node's settings are appended to it as flags. */
  ProcessBuilder command();

  /** Runs the {@code bin/cairn} of a distribution. Its nodes may outlive this process. */
  static Program cairn(Path launcher) {
    return () -> {
      ProcessBuilder command = new ProcessBuilder(launcher.toString(), "start");
      // Use an existing AOT cache, but build none: the training run would compete with the nodes.
      command.environment().putIfAbsent("CAIRN_CDS", "use");
      return command;
    };
  }

  /**
   * Runs the classes of this process. Its nodes end with this process. They start from an AOT cache
   * if the system property {@code cairn.class-data} names a folder for it.
   *
   * @param folder for temporary files. A node deletes it if this process ends first.
   */
  static Program java(List<String> jvmOptions, Path folder) {
    String classPath =
        Stream.of("java.class.path", "jdk.module.path")
            .map(name -> System.getProperty(name, ""))
            .filter(path -> !path.isEmpty())
            .collect(Collectors.joining(File.pathSeparator));
    List<String> words = new ArrayList<>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(jvmOptions);
    words.addAll(List.of("-Djava.io.tmpdir=" + folder, "-Dproject.build.directory=" + folder));
    String archives = System.getProperty(NodeAotCache.FOLDER, "");
    if (!archives.isEmpty()) {
      // An AOT cache covers only the jars at the start of the class path.
      List<File> jars =
          Stream.of(classPath.split(File.pathSeparator, -1))
              .map(entry -> new File(entry).getAbsoluteFile())
              .filter(File::isFile)
              .toList();
      String jarPath =
          jars.stream().map(File::getPath).collect(Collectors.joining(File.pathSeparator));
      String option = "@" + writeArgumentFile(jarPath, folder).toAbsolutePath();
      words.addAll(NodeAotCache.options(Path.of(archives), jvmOptions, jars, option));
      classPath = jarPath + File.pathSeparator + classPath;
    }
    words.add("@" + writeArgumentFile(classPath, folder));
    words.addAll(List.of(NodeMain.class.getName(), folder.toString()));
    return () -> withoutInheritedOptions(words);
  }

  /**
   * Returns a command whose JVM gets only the options that it is given. Those in the environment
   * are meant for this process: a second collector or an agent's port would fail the start.
   */
  static ProcessBuilder withoutInheritedOptions(List<String> words) {
    ProcessBuilder command = new ProcessBuilder(new ArrayList<>(words));
    command
        .environment()
        .keySet()
        .removeAll(Set.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"));
    return command;
  }

  /**
   * Writes the class path to a Java argument file, because it may exceed the limit of a command
   * line (32 K characters on Windows).
   */
  private static Path writeArgumentFile(String classPath, Path folder) {
    String escaped = classPath.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    Charset ofFileNames = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    try {
      Files.createDirectories(folder);
      return Files.write(
          folder.resolve("class-path"), ("-cp \"" + escaped + "\"\n").getBytes(ofFileNames));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Adds variables to the environment. The map is read at each start. */
  default Program with(Map<String, String> environment) {
    return () -> {
      ProcessBuilder command = command();
      command.environment().putAll(environment);
      return command;
    };
  }
}
