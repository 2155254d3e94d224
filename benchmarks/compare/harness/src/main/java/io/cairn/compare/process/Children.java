package io.cairn.compare.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * All child processes of the harness. Its shutdown hook kills them, also after a failure or Ctrl-C.
 */
public final class Children {
  private final List<Child> all = new ArrayList<>();
  private final Map<String, String> serverEnvironment = new HashMap<>();
  private final List<Runnable> cleanUps = new ArrayList<>();
  private boolean closed;

  /** Sets a variable for all servers that start from now on. */
  void setForServers(String variable, String value) {
    serverEnvironment.put(variable, value);
  }

  /**
   * Starts a server. Its output and errors go to a file.
   *
   * @param environment variables in addition to those of this process
   */
  public Child server(String name, List<String> command, Map<String, String> environment, Path log)
      throws IOException {
    ProcessBuilder builder = builder(command, log);
    builder.environment().putAll(serverEnvironment);
    builder.environment().putAll(environment);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    return add(name, builder, log);
  }

  /** Starts a client that takes commands. Its errors go to a file. */
  public ClientProcess client(String name, List<String> command, Path log) throws IOException {
    return new ClientProcess(add(name, builder(command, log), log));
  }

  private static ProcessBuilder builder(List<String> command, Path log) {
    return new ProcessBuilder(command)
        .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
  }

  private synchronized Child add(String name, ProcessBuilder builder, Path log) throws IOException {
    if (closed) {
      throw new IOException("stopping");
    }
    Child child = new Child(name, builder, log);
    all.add(child);
    return child;
  }

  /** Kills all running processes. */
  public synchronized void killAll() {
    all.forEach(Child::kill);
    all.clear();
    cleanUps.forEach(Runnable::run);
    cleanUps.clear();
  }

  /** Runs an action once, after the processes have been killed. */
  synchronized void afterKill(Runnable cleanUp) {
    cleanUps.add(cleanUp);
  }

  /** True once the harness is shutting down. */
  public synchronized boolean isClosed() {
    return closed;
  }

  /** Kills all processes and prevents new ones. */
  public synchronized void close() {
    closed = true;
    killAll();
  }
}
