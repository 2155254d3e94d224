package io.cairn.cli;

import io.cairn.rig.LocalNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The packaged {@code bin/cairn}, run as a process. */
final class CairnProcess implements AutoCloseable {

  static final Path LAUNCHER = Path.of("target", "cairn", "bin", "cairn").toAbsolutePath();

  private static final List<String> LAUNCHED = List.of(LAUNCHER.toString());
  private static final List<String> JAR =
      List.of(
          Path.of(System.getProperty("java.home"), "bin", "java").toString(),
          "-jar",
          Path.of("target", "cairn", "lib", "cairn.jar").toAbsolutePath().toString());

  private static final int LIMIT_SECONDS = 120;

  private final LocalNode process;
  private final String address;

  private CairnProcess(LocalNode process) {
    this.process = process;
    address = process.start();
  }

  /** The result of a command. */
  record Result(int exitCode, String out, String err) {}

  /** Runs a command to its end. */
  static Result run(Path folder, byte[] input, String... args)
      throws IOException, InterruptedException {
    return run(folder, input, LAUNCHED, args);
  }

  private static Result run(Path folder, byte[] input, List<String> cairn, String... args)
      throws IOException, InterruptedException {
    Path in = Files.write(Files.createTempFile(folder, "in", ""), input);
    Path out = Files.createTempFile(folder, "out", "");
    Path err = Files.createTempFile(folder, "err", "");
    Process process =
        new ProcessBuilder(command(cairn, args))
            .redirectInput(in.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IllegalStateException("cairn did not end: " + String.join(" ", args));
    }
    return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
  }

  /** Runs a command with the main jar only, without the launcher. */
  static Result runJar(Path folder, String... args) throws IOException, InterruptedException {
    return run(folder, new byte[0], JAR, args);
  }

  /** Starts a node on a free port and returns once it accepts requests. */
  static CairnProcess startNode(Path folder, Path dataDirectory) throws IOException {
    return startNode(folder, dataDirectory, LAUNCHED);
  }

  /** Starts a node with the main jar only, without the launcher. */
  static CairnProcess startNodeByJar(Path folder, Path dataDirectory) throws IOException {
    return startNode(folder, dataDirectory, JAR);
  }

  /** Starts a node with its own temporary folder. */
  static CairnProcess startNodeWithTemporaryFolder(Path folder, Path dataDirectory, Path temporary)
      throws IOException {
    return startNode(
        folder,
        dataDirectory,
        List.of(
            "env",
            "CAIRN_JAVA_OPTS=-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + temporary,
            LAUNCHER.toString()));
  }

  /** Starts a node that writes the names of loaded classes to a file. */
  static CairnProcess startNodeTellingClasses(
      Path folder, Path dataDirectory, Path classes, String aotCache) throws IOException {
    return startNode(folder, dataDirectory, tellingClasses(classes, aotCache));
  }

  /** Runs a command with its AOT cache, and writes the names of loaded classes to a file. */
  static Result runTellingClasses(Path folder, Path classes, String... args)
      throws IOException, InterruptedException {
    return run(folder, new byte[0], tellingClasses(classes, "use"), args);
  }

  private static List<String> tellingClasses(Path classes, String aotCache) {
    return List.of(
        "env",
        "CAIRN_CDS=" + aotCache,
        "CAIRN_JAVA_OPTS=-XX:TieredStopAtLevel=1 -Xlog:class+load:file=" + classes + ":none",
        LAUNCHER.toString());
  }

  private static CairnProcess startNode(Path folder, Path dataDirectory, List<String> cairn)
      throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command(cairn, "start")).directory(folder.toFile());
    // Test nodes exit before the optimizing JIT compiler pays off. Nodes that start without the
    // launcher use both compilers, as in production.
    builder.environment().put("CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    Map<String, String> settings =
        Map.of(
            "data-dir",
            dataDirectory.toString(),
            "listen",
            "127.0.0.1:0",
            "metrics-listen",
            "127.0.0.1:0");
    return new CairnProcess(new LocalNode(() -> builder, settings, folder.resolve("node.err")));
  }

  private static List<String> command(List<String> cairn, String... args) {
    List<String> command = new ArrayList<>(cairn);
    command.addAll(List.of(args));
    return command;
  }

  ProcessHandle handle() {
    return process.handle();
  }

  String address() {
    return address;
  }

  LocalNode process() {
    return process;
  }

  @Override
  public void close() {
    process.close();
  }
}
