package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The logs whose open segment may lack records that only the {@link SharedJournal} had.
 * Thread-safe.
 *
 * <p>While the old journal exists, each start checks it again, so a transient error leaves no
 * trace. Before it is deleted, each of these logs gets a note in its directory.
 */
final class IncompleteLogs {
  static final String NOTE = "incomplete";

  /** The causes that are not noted yet, by the log's directory. */
  private final Map<Path, String> causes = new HashMap<>();

  static IncompleteLogs of(@Nullable SharedJournal journal) {
    return journal == null ? new IncompleteLogs() : journal.incomplete();
  }

  static String sentence(String cause) {
    return "may lack its newest confirmed writes, because " + cause;
  }

  synchronized void add(Path log, String cause) {
    causes.putIfAbsent(log, cause);
  }

  synchronized @Nullable String causeOrNull(Path log) {
    Path note = log.resolve(NOTE);
    return causes.getOrDefault(
        log, Files.notExists(note) ? null : "the journal could not restore them, see " + note);
  }

  /** Writes the notes. When this returns, they are on disk. */
  synchronized void note() throws IOException {
    for (Map.Entry<Path, String> cause : causes.entrySet()) {
      if (!Files.notExists(cause.getKey())) {
        DurableFiles.write(cause.getKey().resolve(NOTE), cause.getValue() + "\n");
      }
    }
    causes.clear();
  }

  /** Forgets a log that has no open segment. */
  synchronized void remove(Path log) throws IOException {
    causes.remove(log);
    if (Files.exists(log.resolve(NOTE))) {
      DurableFiles.delete(log.resolve(NOTE)); // the next segment fsyncs the directory first
    }
  }
}
