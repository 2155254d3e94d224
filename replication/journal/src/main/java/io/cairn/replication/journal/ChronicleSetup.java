package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import net.openhft.chronicle.core.Jvm;
import net.openhft.chronicle.core.UnsafeMemory;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import net.openhft.chronicle.core.onoes.ExceptionHandler;
import net.openhft.chronicle.core.shutdown.PriorityHook;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Configures Chronicle Queue for this process: it must not use the network, monitor the disk or
 * hide an error that affects a log.
 */
public final class ChronicleSetup {
  /** The logs that are open in this process. */
  private static final Set<LogFailure> OPEN = ConcurrentHashMap.newKeySet();

  /** The log on whose behalf this thread is calling Chronicle Queue. */
  private static final ThreadLocal<@Nullable LogFailure> CURRENT = new ThreadLocal<>();

  private static boolean done;

  private ChronicleSetup() {}

  /** Must be called before any other use of Chronicle Queue. */
  public static synchronized void ensure() {
    if (done) {
      return;
    }
    JvmAccess.ensure();
    for (String feature : new String[] {"analytics", "announcer", "disk.monitor"}) {
      System.setProperty("chronicle." + feature + ".disable", "true");
    }
    // Fails now if the JVM denies sun.misc.Unsafe, rather than later on one of the log's threads.
    UnsafeMemory.MEMORY.arrayBaseOffset(byte[].class);
    ExceptionHandler others = Jvm.error();
    Jvm.setErrorExceptionHandler((source, message, thrown) -> {
      if (!report(message, thrown)) {
        others.on(source, message, thrown);
      }
    });
    done = true;
  }

  /**
   * Ends Chronicle's thread and removes its shutdown hook, unless a log is open. They would keep a
   * program's classes loaded. Later logs work too: Chronicle then unmaps on the calling thread.
   */
  public static synchronized void endThreadsIfUnused() {
    if (done && OPEN.isEmpty()) {
      BackgroundResourceReleaser.stop();
      try {
        PriorityHook.clear();
      } catch (IllegalStateException exiting) {
        // The hook is already running.
      }
    }
  }

  /**
   * Opens the queue of one segment. Its clock is fixed at 0, so it never rolls to a second file.
   */
  static SingleChronicleQueue queue(Path directory, JournalOptions options) throws IOException {
    SingleChronicleQueue queue =
        SingleChronicleQueueBuilder.binary(directory)
            .blockSize(options.blockBytes())
            .rollCycle(RollCycles.HALF_HOURLY)
            .timeProvider(() -> 0L)
            .build();
    if (queue.metaStore().readOnly()) { // the library has hidden an error; opening again shows it
      queue.close();
      DurableFiles.fsync(directory.resolve(Segment.METADATA_FILE));
      throw new IOException(directory + " could not be opened for writing");
    }
    return queue;
  }

  /**
   * Waits until the files of closed queues are unmapped, if only then they can be truncated or
   * deleted. Chronicle Queue unmaps them in the background.
   */
  static void maybeAwaitUnmapping() {
    if (DurableFiles.hasWindowsRules()) {
      BackgroundResourceReleaser.releasePendingResources();
    }
  }

  static void add(LogFailure log) {
    OPEN.add(log);
  }

  static void remove(LogFailure log) {
    OPEN.remove(log);
  }

  /** Sets the log that fails if Chronicle Queue reports an error on this thread; null for none. */
  static void enter(@Nullable LogFailure log) {
    CURRENT.set(log);
  }

  /** Fails the logs that the error is about. Returns false if there are none. */
  private static boolean report(@Nullable String message, @Nullable Throwable thrown) {
    String text = message + " " + thrown;
    LogFailure current = CURRENT.get();
    boolean found = current != null;
    if (current != null) {
      current.fail("Chronicle Queue reported: " + text, thrown);
    }
    for (LogFailure log : OPEN) {
      if (log != current && log.isMeantBy(text)) {
        log.fail("Chronicle Queue reported: " + text, thrown);
        found = true;
      }
    }
    return found;
  }
}
