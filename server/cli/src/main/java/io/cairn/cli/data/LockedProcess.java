package io.cairn.cli.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.rig.Program;
import io.cairn.rig.WindowsProcesses;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The child process that runs the user's command under {@code cairn lock}. It must not outlive this
 * process, which holds the lock, even if this process is killed. So a watchdog, the <i>guard</i>,
 * runs beside it: a shell that reads a pipe from this process. If the pipe closes without a final
 * message, the guard runs {@link #main}, which ends the command. Windows needs no guard, because it
 * ends the command itself.
 */
public final class LockedProcess implements AutoCloseable {
  private static final String TOKEN = "CAIRN_LOCK_TOKEN";

  /** Set by the launcher if it has changed LC_ALL: "=" and the user's value, or empty for none. */
  private static final String USERS_LOCALE = "cairn.user.lc-all";

  /**
   * The guard's shell script. It ignores the signals that a terminal sends to the whole process
   * group. Its arguments are in the environment, so that a search for Cairn's processes by name
   * does not match it.
   */
  private static final String GUARD =
      """
      trap '' HUP INT QUIT TERM
      read -r pid && read -r goodbye && exit
      "$GUARD_JAVA" -Xmx32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$GUARD_PATH" \
        "$GUARD_CLASS" "$pid" "$GUARD_TOKEN" "$GUARD_MILLIS" || kill -KILL "$pid"
      """;

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final @Nullable Process guard;
  private final Process process;

  /**
   * Starts the command.
   *
   * @param patience the time between SIGTERM and SIGKILL if the guard has to end the command
   */
  LockedProcess(List<String> command, long token, Duration patience) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    builder.environment().put(TOKEN, Long.toString(token));
    restoreLocale(builder.environment());
    if (WindowsProcesses.isWindows()) {
      guard = null;
      WindowsProcesses.endWithThisProcess(ProcessHandle.current()); // and so all its children
      process = builder.start();
      return;
    }
    guard = startGuard(token, patience);
    try {
      process = builder.start();
    } catch (IOException cannotRun) {
      guard.destroyForcibly();
      throw cannotRun;
    }
    tellGuard(Long.toString(process.pid()));
  }

  private static void restoreLocale(Map<String, String> environment) {
    String users = System.getProperty(USERS_LOCALE);
    if (users != null) {
      environment.compute("LC_ALL", (name, ours) -> users.isEmpty() ? null : users.substring(1));
    }
  }

  private static Process startGuard(long token, Duration patience) throws IOException {
    ProcessBuilder builder =
        Program.withoutInheritedOptions(List.of("/bin/sh", "-c", GUARD))
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD);
    Map<String, String> environment = builder.environment();
    environment.remove(TOKEN); // of a lock around this one
    environment.put("GUARD_JAVA", System.getProperty("java.home") + "/bin/java");
    environment.put("GUARD_PATH", System.getProperty("java.class.path"));
    environment.put("GUARD_CLASS", LockedProcess.class.getName());
    environment.put("GUARD_TOKEN", Long.toString(token));
    environment.put("GUARD_MILLIS", Long.toString(patience.toMillis()));
    return builder.start();
  }

  private void tellGuard(String line) {
    if (guard == null) {
      return;
    }
    try {
      OutputStream pipe = guard.getOutputStream();
      pipe.write((line + "\n").getBytes(ISO_8859_1));
      pipe.flush();
    } catch (IOException guardWasKilled) {
      // The command runs without it.
    }
  }

  CompletableFuture<Process> onExit() {
    return process.onExit();
  }

  /** Ends the command and its descendants, which work under the lock too. */
  void end(Duration patience) {
    end(List.of(process.toHandle()), patience);
  }

  private static void end(List<ProcessHandle> roots, Duration patience) {
    Set<ProcessHandle> all = new LinkedHashSet<>(roots);
    addDescendants(all);
    all.forEach(ProcessHandle::destroy);
    long beganNanos = System.nanoTime();
    while (all.stream().anyMatch(LockedProcess::isRunning)) {
      if (System.nanoTime() - beganNanos > patience.toNanos()) {
        all.forEach(ProcessHandle::destroyForcibly);
        return;
      }
      LockSupport.parkNanos(POLL_NANOS);
      addDescendants(all);
    }
  }

  private static void addDescendants(Set<ProcessHandle> all) {
    for (ProcessHandle known : List.copyOf(all)) {
      // Each search reads the whole table of processes, so only the topmost ones are asked.
      if (known.isAlive() && known.parent().filter(all::contains).isEmpty()) {
        known.descendants().forEach(all::add);
      }
    }
  }

  /**
   * True if the process is alive and no zombie. Java counts a zombie as alive, and in a container
   * nobody may ever reap an orphan.
   */
  private static boolean isRunning(ProcessHandle process) {
    String stat = readOrEmpty(process, "stat");
    return process.isAlive() && !stat.startsWith(") Z", stat.lastIndexOf(')'));
  }

  private static String readOrEmpty(ProcessHandle process, String file) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(process.pid()), file), ISO_8859_1);
    } catch (IOException goneOrNotLinux) {
      return "";
    }
  }

  /** Tells the guard to exit without ending the command. */
  @Override
  public void close() {
    tellGuard("goodbye");
  }

  /**
   * Ends the command of a killed {@code cairn lock}.
   *
   * @param args the command's process id, the lock's token, and the patience in milliseconds
   */
  public static void main(String[] args) {
    List<ProcessHandle> command =
        args[0].isEmpty()
            ? justStartedWith(args[1])
            : ProcessHandle.of(Long.parseLong(args[0])).stream().toList();
    end(command, Duration.ofMillis(Long.parseLong(args[2])));
  }

  /** Finds a command whose process id the guard has not learned: the kill came too soon. */
  private static List<ProcessHandle> justStartedWith(String token) {
    Instant guardBegan =
        ProcessHandle.current().parent().flatMap(it -> it.info().startInstant()).orElseThrow();
    String group = groupOf(ProcessHandle.current());
    return ProcessHandle.allProcesses()
        .filter(it -> !it.info().startInstant().orElse(Instant.MIN).isBefore(guardBegan))
        .filter(it -> groupOf(it).equals(group))
        .filter(
            it -> ("\0" + readOrEmpty(it, "environ")).contains("\0" + TOKEN + "=" + token + "\0"))
        .toList();
  }

  private static String groupOf(ProcessHandle process) {
    String stat = readOrEmpty(process, "stat");
    String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
    return fields.length > 2 ? fields[2] : ""; // after the state and the parent
  }
}
