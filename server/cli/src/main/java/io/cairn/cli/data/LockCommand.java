package io.cairn.cli.data;

import com.google.common.collect.Comparators;
import io.cairn.api.Failure;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Interruption;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Lock;
import io.cairn.client.LockHolder;
import io.cairn.client.Txn;
import io.cairn.client.VersionedValue;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code cairn lock}. Acquires the lock, runs the user's command as a {@link LockedProcess}, and
 * terminates that command if the lock is lost or this process gets a signal.
 */
@Command(
    name = "lock",
    description = {
      "Run a command while holding a distributed lock.",
      "Exits with the command's exit code. If the lock is lost because it was deleted or the"
          + " cluster was unreachable for too long, the command is terminated and the exit code is 1."
    },
    footer = {
      "  cairn lock jobs/nightly -- ./nightly.sh",
      "  cairn lock jobs/nightly --wait 0 -- ./nightly.sh   fail immediately if the lock is held",
      "  cairn lock db -- sh -c 'migrate --token $CAIRN_LOCK_TOKEN'"
    })
public final class LockCommand extends ClientCommand {
  /** How long the child process gets to exit after SIGTERM, before it is killed. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

  /**
   * After a signal, the longest that this process delays its exit so that the command can end and
   * the lock can be released. Both steps have limits of their own. An earlier exit would leave the
   * lock taken for its whole TTL.
   */
  private static final Duration RELEASE_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description = "The lock's name: a key that is used for nothing else.")
  String name;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description =
          "The command to run. $CAIRN_LOCK_TOKEN holds its fencing token, which is larger"
              + " than that of any earlier holder.")
  List<String> command;

  @Option(
      names = "--ttl",
      order = 1,
      paramLabel = "TIME",
      defaultValue = "10s",
      converter = DurationConverter.class,
      description = "If this process dies, the lock expires after this time. Default: 10s.")
  Duration ttl;

  @Option(
      names = "--wait",
      order = 2,
      paramLabel = "TIME",
      converter = DurationConverter.OrZero.class,
      description = "Maximum time to wait for the lock. Default: no limit.")
  @Nullable Duration wait;

  @Mixin BytesOption bytes;

  @Override
  protected void checkArguments() {
    bytes.check();
  }

  @Override
  protected int run(CairnClient client) throws IOException {
    byte[] key = bytes.parse("NAME", name);
    Thread main = Thread.currentThread();
    Interruption interruption = new Interruption(main::interrupt, RELEASE_TIMEOUT);
    try (client) { // closing waits until the lock and the place in its queue are given up
      // A wrong address fails now, and connecting does not use up the wait.
      String holder = holderOrNull(client, key);
      if (holder != null && (wait == null || !wait.isZero())) {
        say("cairn: waiting for the lock " + name + ", held by " + holder + ".");
      }
      try (Lock lock = client.tryLock(key, ttl, wait == null ? FOREVER : wait)) {
        if (lock == null) {
          holder = holderOrNull(client, key);
          throw CliException.failed(
              holder != null
                  ? "The lock " + name + " is held by " + holder + "."
                  : "The lock "
                      + name
                      + " came free too late, or expired before a node confirmed it: try again,"
                      + " or give a longer --ttl.");
        }
        return runUnder(client, lock);
      }
    } catch (CairnException failure) {
      if (failure.reason() == Failure.CANCELLED) {
        return ExitCode.FAILED; // by the signal, which needs no message
      }
      throw failure;
    } finally {
      interruption.end();
    }
  }

  /** Returns null if the key does not exist, or is no lock because it never expires. */
  private static @Nullable String holderOrNull(CairnClient client, byte[] key) {
    VersionedValue value = client.get(key, ConsistencyLevel.STRONG);
    if (value == null || value.ttlMillis() == 0) {
      return null;
    }
    return Objects.toString(LockHolder.ofOrNull(value), "somebody else (`cairn get` shows more)");
  }

  /** Waits until the command exits. Ends it if this process gets a signal or loses the lock. */
  private int runUnder(CairnClient client, Lock lock) throws IOException {
    // If this process is killed, the lock stays taken for at least two thirds of its TTL, so the
    // command can be given one third to exit.
    try (LockedProcess process = new LockedProcess(command, lock.token(), gracePeriod(3))) {
      CompletableFuture<Process> exit = process.onExit();
      try {
        CompletableFuture.anyOf(exit, lock.whenLost()).get();
      } catch (InterruptedException signalled) {
        process.end(GRACE_PERIOD);
        return ExitCode.FAILED;
      } catch (ExecutionException impossible) {
        throw new IllegalStateException(impossible);
      }
      if (exit.isDone()) {
        if (isStillHeld(client, lock)) {
          return exit.join().exitValue();
        }
        say("cairn: the lock " + name + " was lost, so the command may not have run alone.");
        return ExitCode.FAILED;
      }
      say("cairn: the lock " + name + " is lost, so the command is ended.");
      process.end(gracePeriod(8)); // the next holder may begin after the last eighth of the TTL
      return ExitCode.FAILED;
    }
  }

  /** Asks the cluster, because only the next renewal would notice that the lock was deleted. */
  private static boolean isStillHeld(CairnClient client, Lock lock) {
    boolean isWithinTtl = lock.isHeld();
    try {
      return client.txn(new Txn().guardedBy(lock)).done();
    } catch (CairnException unreachable) {
      return isWithinTtl;
    }
  }

  /** Returns {@link #GRACE_PERIOD}, or the TTL divided by {@code divisor} if that is shorter. */
  private Duration gracePeriod(int divisor) {
    return Comparators.min(GRACE_PERIOD, ttl.dividedBy(divisor));
  }
}
