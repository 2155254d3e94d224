package io.cairn.cli.data;

import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Interruption;
import io.cairn.client.CairnClient;
import io.cairn.client.Lock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn lock}. */
@Command(
    name = "lock",
    description = {
      "Run a command while holding a lock, so that it runs only once at a time in the whole cluster.",
      "Ends with the command's exit code. If the lock is lost, because no node could be reached for"
          + " too long, the command is ended and the exit code is 1."
    },
    footer = {
      "  cairn lock jobs/nightly -- ./nightly.sh",
      "  cairn lock jobs/nightly --wait 0 -- ./nightly.sh   ends at once if somebody else has it",
      "  cairn lock db -- sh -c 'migrate --token $CAIRN_LOCK_TOKEN'"
    })
public final class LockCommand extends ClientCommand {
  /** How long the child process gets to exit after SIGTERM, before it is killed. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /**
   * How long a signal waits for the command's end and the lock's release. Both have limits of their
   * own. A process that exits earlier leaves the lock taken for its whole time to live.
   */
  private static final Duration RELEASE_PATIENCE = Duration.ofMinutes(1);

  @Parameters(index = "0", paramLabel = "NAME", description = "A key that has no other use.")
  String name;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description =
          "Gets a number in $CAIRN_LOCK_TOKEN that is larger than that of all holders before.")
  List<String> command;

  @Option(
      names = "--ttl",
      order = 1,
      paramLabel = "TIME",
      defaultValue = "10s",
      converter = DurationConverter.class,
      description = "If this command dies, the lock is free after this time. Default: 10s.")
  Duration ttl;

  @Option(
      names = "--wait",
      order = 2,
      paramLabel = "TIME",
      converter = DurationConverter.OrZero.class,
      description = "Wait no longer than this for the lock. Default: as long as it takes.")
  @Nullable Duration wait;

  @Override
  protected int run(CairnClient client) throws IOException, InterruptedException {
    byte[] key = new BytesOption().parse("NAME", name);
    Lock lock = wait == null ? client.lock(key, ttl) : client.tryLock(key, ttl, wait);
    if (lock == null) {
      throw CliException.failed("Somebody else has the lock " + name + ".");
    }
    CompletableFuture<Void> signalled = new CompletableFuture<>();
    Interruption interruption = new Interruption(() -> signalled.complete(null), RELEASE_PATIENCE);
    try (lock) {
      ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
      builder.environment().put("CAIRN_LOCK_TOKEN", Long.toString(lock.token()));
      return await(builder.start(), lock, signalled);
    } finally {
      interruption.end();
    }
  }

  /**
   * Waits until the child process exits. Terminates it if this process gets a signal or loses the
   * lock.
   */
  private int await(Process process, Lock lock, CompletableFuture<Void> signalled)
      throws InterruptedException {
    try {
      CompletableFuture.anyOf(process.onExit(), lock.whenLost(), signalled).get();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException(impossible);
    }
    if (!process.isAlive()) {
      return process.exitValue();
    }
    if (!signalled.isDone()) {
      shell().err().println("cairn: the lock " + name + " is lost, so the command is ended.");
    }
    end(process);
    return ExitCode.FAILED;
  }

  /** Terminates the child process and its descendants, which work under the lock too. */
  private static void end(Process process) throws InterruptedException {
    List<ProcessHandle> all =
        Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    all.forEach(ProcessHandle::destroy);
    try {
      CompletableFuture.allOf(
              all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture[]::new))
          .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException stillRunning) {
      all.forEach(ProcessHandle::destroyForcibly);
      process.waitFor();
    }
  }
}
