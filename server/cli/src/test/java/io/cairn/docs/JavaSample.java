package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;

/** Turns a Java code block from the documentation into a program named Sample. */
final class JavaSample {
  /** The imports that the samples in docs leave out. */
  static final String IMPORTS =
      "import io.cairn.client.*;\nimport java.nio.file.*;\nimport java.time.*;\n";

  private JavaSample() {}

  /**
   * Compiles a block; a warning fails the test.
   *
   * @param method signature of the method whose body is the block
   * @param end statements after the block
   * @param directory for the source and the classes
   */
  static void compile(String block, String method, String end, String classPath, Path directory)
      throws IOException {
    Map<Boolean, String> parts =
        block
            .lines()
            .collect(
                Collectors.partitioningBy(
                    line -> line.startsWith("import "), Collectors.joining("\n")));
    String program =
        parts.get(true)
            + "\npublic class Sample { "
            + method
            + " {\n"
            + parts.get(false)
            + "\n"
            + end
            + "}}\n";
    Path source = Files.writeString(directory.resolve("Sample.java"), program);
    JavaCompiler compiler =
        Objects.requireNonNull(ToolProvider.getSystemJavaCompiler(), "needs a JDK");
    ByteArrayOutputStream messages = new ByteArrayOutputStream();
    int exitCode =
        compiler.run(
            null,
            messages,
            messages,
            "-cp",
            classPath,
            "-d",
            directory.toString(),
            "-Xlint:all,-path,-processing,-try",
            "-proc:none",
            "-Werror",
            source.toString());
    assertThat(exitCode)
        .as(() -> program + "\n" + messages.toString(StandardCharsets.UTF_8))
        .isZero();
  }

  /**
   * Runs the main method of the compiled block in a process of its own, with an embedded node's
   * data below the directory. Returns what it prints.
   */
  static String run(String classPath, Path directory) throws IOException {
    Path errors = directory.resolve("stderr");
    ProcessBuilder java =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            directory + File.pathSeparator + classPath,
            "Sample");
    java.environment().put("CAIRN_DATA_DIR", directory.resolve("data").toString());
    Process process = java.redirectError(errors.toFile()).start();
    try {
      process.getOutputStream().close();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.onExit().join().exitValue()).as(() -> read(errors)).isZero();
      return output;
    } finally {
      process.destroyForcibly();
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return e.toString();
    }
  }
}
