package io.cairn.backup;

import io.cairn.backup.files.KeyPasses;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.SortedChanges;
import io.cairn.backup.files.StoredChange;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a selection in order, each with its last value. They are copied to scratch files. If
 * that fails, they are read from the backup again whenever they are needed. One thread.
 */
final class CutKeys implements AutoCloseable {
  private final Path scratch;
  private final BackupListener listener;
  private final KeyPasses passes;
  private @Nullable SortedChanges copy;

  CutKeys(Selection selection, Path scratch, BackupListener listener) {
    this.scratch = scratch;
    this.listener = listener;
    passes = new KeyPasses(selection::readPart, Runtime.getRuntime().maxMemory() / 8);
    copy = new SortedChanges(scratch);
  }

  /** Adds the selection's next change. */
  void add(StoredChange change) throws InterruptedException {
    passes.note(change);
    if (copy == null) {
      return;
    }
    try {
      copy.add(change);
    } catch (IOException failed) {
      close();
      listener.say(
          "The cut cannot be copied to "
              + scratch
              + " ("
              + (failed instanceof AccessDeniedException
                  ? "permission denied"
                  : failed.getMessage())
              + "), so the backup is read in several passes. A large restore is faster if"
              + " --scratch names a writable directory with space for twice the run's size.");
    }
  }

  /** Marks the end of the changes of one part of the run. */
  void endPart() {
    passes.endPart();
  }

  /** Passes on the last put of each key that is left, in key order. May be called again. */
  void read(RunReader.Sink sink) throws IOException, InterruptedException {
    if (copy == null) {
      passes.read(sink);
    } else {
      copy.read(sink);
    }
  }

  /** Frees the scratch files. */
  @Override
  public void close() {
    if (copy != null) {
      copy.close();
      copy = null;
    }
  }
}
