package io.cairn.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A bash session into which a test types the commands of the manual. */
final class Terminal {
  private final Path home;
  private final Duration patience;
  private final Process shell;
  private boolean isBusy;

  /**
   * @param home the session's home directory, in which it begins
   * @param patience how long the commands of one call may take
   */
  Terminal(Path home, Duration patience) throws IOException {
    this.home = home;
    this.patience = patience;
    ProcessBuilder builder =
        new ProcessBuilder("bash")
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("CAIRN_") || name.endsWith("_OPTIONS"));
    environment.put("HOME", home.toString());
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("LC_ALL", "C.UTF-8");
    environment.put("no_proxy", "*");
    environment.put("CAIRN_CDS", "use");
    environment.put("CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    shell = builder.start();
  }

  /** Like {@link #run}, but each command must succeed. */
  String type(String commands) throws IOException {
    // Unlike "set -e", the trap keeps the shell alive, so that its nodes can still be found.
    String output =
        run("trap 'echo \"FAILED: $BASH_COMMAND\"' ERR\n" + commands.strip() + "\ntrap - ERR");
    assertThat(output).as(commands).doesNotContain("FAILED");
    return output;
  }

  /** Returns what the commands have written to stdout and stderr. */
  String run(String commands) throws IOException {
    Path output = Files.createTempFile(home, "output", "");
    String script =
        "{ %s\n} </dev/null >~/%s 2>&1; : >~/done\n".formatted(commands, output.getFileName());
    shell.getOutputStream().write(script.getBytes(UTF_8));
    shell.getOutputStream().flush();
    isBusy = true;
    await()
        .atMost(patience)
        .untilAsserted(() ->
            assertThat(Files.deleteIfExists(home.resolve("done")))
                .withFailMessage("Still running:%n%s%n%s", commands, Files.readString(output))
                .isTrue());
    isBusy = false;
    // Drops the shell's own notice of a killed node, which can come during any later command.
    return Files.readString(output).replaceAll("(?m)^bash: .* Killed .*\\n", "");
  }

  boolean hasProcesses() {
    return shell.descendants().findAny().isPresent();
  }

  /** Kills the shell and all that it has started. */
  void close() throws IOException, InterruptedException {
    List<ProcessHandle> started = shell.descendants().toList();
    if (isBusy) {
      shell.destroyForcibly().waitFor(); // first, or its loop would start another node
    }
    started.forEach(ProcessHandle::destroyForcibly);
    try {
      if (!isBusy) {
        run("wait");
      }
    } finally {
      shell.destroyForcibly().waitFor();
    }
  }
}
