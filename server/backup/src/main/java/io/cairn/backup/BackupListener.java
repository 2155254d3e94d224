package io.cairn.backup;

import io.cairn.backup.files.StoredCut;

/**
 * Receives messages for the operator and the progress of long work. Messages may come from several
 * threads at once, the updates of a meter from one at a time.
 */
public interface BackupListener {

  /** The kinds of long work. VERIFY counts bytes, SPLIT ranges, and the others keys and changes. */
  enum Stage {
    BACKUP,
    SALVAGE,
    VERIFY,
    SPLIT,
    RESTORE
  }

  /** The progress of one stage. */
  interface Meter extends AutoCloseable {
    Meter NONE = done -> {};

    void update(long done);

    @Override
    default void close() {}
  }

  void say(String sentence);

  /** Reports a cut that is stored and checked. */
  default void onCut(String run, StoredCut cut) {}

  /**
   * Begins a stage, which ends when its meter is closed.
   *
   * @param total may be an estimate; 0 if it is not known
   */
  default Meter begin(Stage stage, long total) {
    return Meter.NONE;
  }
}
