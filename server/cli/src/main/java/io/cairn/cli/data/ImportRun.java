package io.cairn.cli.data;

import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.Row;
import io.cairn.cli.rows.RowReader;
import io.cairn.cli.rows.WrongFileException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.client.BelowLevelException;
import io.cairn.client.BulkWriter;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.InvalidRequestException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code cairn import}. Reads the rows of a file once, writes each valid row through a
 * {@link BulkWriter}, and counts the outcomes. Ends early if a put fails for a reason other than
 * the row itself; the client has then retried until its deadline.
 */
final class ImportRun implements BulkWriter.Listener<ImportRun.NumberedRow> {

  private static final long RETRY_PAUSE_MILLIS = 500;

  /** How long a batch is repeated if it keeps reaching too few replicas. */
  private static final long RETRY_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * @param value null if the row has expired. Its key is then deleted, as it would have been if the
   *     import had come just before the expiry.
   * @param expiresMillis on this machine's clock; 0 for never
   */
  record NumberedRow(long number, byte[] key, byte @Nullable [] value, long expiresMillis)
      implements BulkWriter.Entry {

    static NumberedRow of(long number, Row row, long clusterAheadMillis) {
      long expires = row.localExpiresMillis(clusterAheadMillis);
      boolean hasExpired = expires != 0 && expires <= System.currentTimeMillis();
      return new NumberedRow(number, row.key(), hasExpired ? null : row.value(), expires);
    }

    @Override
    public long ttlMillis() {
      return expiresMillis == 0 ? 0 : Math.max(1, expiresMillis - System.currentTimeMillis());
    }
  }

  /**
   * The result of an import.
   *
   * @param rows number of confirmed rows
   * @param bytes size of their keys and values
   * @param failure why the import ended early, as a sentence; null if it did not
   */
  record Summary(long rows, long bytes, long expiredRows, long badRows, @Nullable String failure) {}

  private final RowReader rows;
  private final BadRows badRows;
  private final long clusterAheadMillis;

  /** Why the import is ending early; null while it goes on. */
  private volatile @Nullable String failure;

  // The writer calls its listener on one thread at a time.
  private volatile long confirmedRows;
  private long confirmedBytes;
  private long expiredRows;

  /**
   * @param clusterAheadMillis see {@link #aheadMillis}
   */
  ImportRun(RowReader rows, BadRows badRows, long clusterAheadMillis) {
    this.rows = rows;
    this.badRows = badRows;
    this.clusterAheadMillis = clusterAheadMillis;
  }

  /**
   * Returns how far the cluster's clock is at least ahead of this machine's; negative if it is
   * behind. A slow answer can hide a small skew, but never makes one appear where there is none.
   *
   * @param clusterMillis the time in an answer; 0 if it has none
   * @param askedMillis this machine's time before the request
   * @param answeredMillis this machine's time after the answer
   */
  static long aheadMillis(long clusterMillis, long askedMillis, long answeredMillis) {
    return clusterMillis == 0
        ? 0
        : Math.max(clusterMillis - answeredMillis, Math.min(0, clusterMillis - askedMillis));
  }

  /**
   * Reads and puts all rows.
   *
   * @param maxRows the most rows that are read but not yet confirmed
   * @param onProgress called after each row
   * @throws WrongFileException if the file has another format; then nothing has been put
   */
  Summary run(CairnClient client, ConsistencyLevel level, int maxRows, Runnable onProgress)
      throws IOException, InterruptedException {
    BulkWriter.Options options =
        new BulkWriter.Options(level, false, 0, maxRows, BulkWriter.MAX_BYTES, true);
    try (BulkWriter<NumberedRow> writer = new BulkWriter<>(client, options, this)) {
      try {
        putAll(writer, onProgress);
      } catch (IOException unreadable) {
        writer.finish();
        throw unreadable;
      }
      writer.finish();
    }
    return new Summary(confirmedRows, confirmedBytes, expiredRows, badRows.count(), failure);
  }

  private void putAll(BulkWriter<NumberedRow> writer, Runnable onProgress)
      throws IOException, InterruptedException {
    boolean more = true;
    boolean anyPut = false;
    while (more && failure == null) {
      try {
        Row row = rows.nextOrNull();
        more = row != null;
        if (row != null) {
          check(row);
          badRows.onGoodRow();
          anyPut = true;
          writer.add(NumberedRow.of(rows.number(), row, clusterAheadMillis));
        }
      } catch (BadRowException e) {
        badRows.add(place(rows.number()), e.getMessage() + ".");
        badRows.checkFile(false);
      } catch (WrongFileException e) {
        if (!anyPut) {
          throw e;
        }
        failure =
            "The import ended early: the file "
                + e.getMessage()
                + " Correct it and run the import again.";
      }
      onProgress.run();
    }
    badRows.checkFile(true);
  }

  private String place(long number) {
    return rows.unit() + " " + number;
  }

  private static void check(Row row) throws BadRowException {
    if (row.key().length == 0) {
      throw new BadRowException("the key is empty");
    }
  }

  @Override
  @SuppressWarnings("NonAtomicVolatileUpdate")
  public void onWritten(NumberedRow row) {
    byte[] value = row.value;
    if (value == null) {
      expiredRows++;
    } else {
      confirmedRows++;
      confirmedBytes += row.key.length + (long) value.length;
    }
  }

  @Override
  public void onFailed(NumberedRow row, CairnException thrown) {
    if (thrown instanceof InvalidRequestException) {
      badRows.add(place(row.number), String.valueOf(thrown.getMessage()));
    } else if (failure == null) {
      failure =
          "The import ended early, at "
              + place(row.number)
              + ": "
              + ClientCommand.explain(thrown)
              + " Run it again to continue.";
    }
  }

  @Override
  public boolean shouldRepeat(BulkWriter.FailedBatch failedBatch) {
    boolean repeats = deservesRepetition(failedBatch);
    if (repeats) {
      failedBatch.pause(RETRY_PAUSE_MILLIS);
    }
    return repeats;
  }

  /**
   * True for rows that were applied on fewer replicas than their consistency level requires. That
   * happens when a busy replica is out of sync for a moment. Like any put of an import, the
   * repetition overwrites what other clients wrote.
   */
  static boolean deservesRepetition(BulkWriter.FailedBatch failedBatch) {
    return failedBatch.failure() instanceof BelowLevelException
        && failedBatch.failedNanos() - failedBatch.beganNanos() < RETRY_TIMEOUT_NANOS;
  }

  long confirmedRows() {
    return confirmedRows;
  }
}
