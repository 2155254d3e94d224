package io.cairn.storage;

/** Iterates over a snapshot. For one thread at a time. */
public interface StoreCursor extends AutoCloseable {

  /**
   * Steps to the next record.
   *
   * @return false at the end
   * @throws StoreException if the data is damaged; the scan never ends early instead
   */
  boolean next();

  byte[] key();

  /** The current record. Its value is empty if the scan reads only keys. */
  StoredRecord record();

  /**
   * Frees the memory of the current record, before a pause. The next call must be {@link #next} or
   * {@link #close}.
   */
  void release();

  /**
   * Makes the next step read the current record again, from the same snapshot. With {@link
   * #release}, a reader can thus pause before a large record without holding it.
   */
  void stepBack();

  /** The applied offset of the snapshot. */
  long appliedOffset();

  @Override
  void close();
}
