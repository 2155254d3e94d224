package io.cairn.cli.data;

import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.Row;
import io.cairn.cli.rows.RowReader;
import io.cairn.cli.rows.WrongFileException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.client.CairnException;
import io.cairn.client.InvalidRequestException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a file once and puts each good row. Ends early if a put fails for a reason
 * other than the row itself; the client has then retried until its deadline.
 */
final class ImportRun {

  /**
   * The result of an import.
   *
   * @param rows number of confirmed rows
   * @param bytes size of their keys and values
   * @param failure why the import ended early, as a sentence; null if it did not
   */
  record Summary(long rows, long bytes, long badRows, @Nullable String failure) {}

  private final RowReader rows;
  private final PutPipeline pipeline;
  private final BadRows badRows;
  private volatile @Nullable String failure;

  ImportRun(
      RowReader rows,
      Function<Row, CompletableFuture<Long>> put,
      int maxRows,
      long maxBytes,
      BadRows badRows) {
    this.rows = rows;
    this.pipeline = new PutPipeline(put, maxRows, maxBytes, this::onFailure);
    this.badRows = badRows;
  }

  /**
   * Reads and puts all rows.
   *
   * @param onProgress called after each row
   * @throws WrongFileException if the file has another format; then nothing has been put
   */
  Summary run(Runnable onProgress) throws IOException, InterruptedException {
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
          pipeline.put(row, rows.number());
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
    pipeline.awaitAnswers();
    return new Summary(
        pipeline.confirmedRows(), pipeline.confirmedBytes(), badRows.count(), failure);
  }

  private String place(long number) {
    return rows.unit() + " " + number;
  }

  private static void check(Row row) throws BadRowException {
    if (row.key().length == 0) {
      throw new BadRowException("the key is empty");
    }
  }

  private boolean onFailure(long lineNumber, Throwable thrown) {
    if (thrown instanceof InvalidRequestException invalid) {
      badRows.add(place(lineNumber), String.valueOf(invalid.getMessage()));
      return true;
    }
    if (failure == null) {
      String why =
          thrown instanceof CairnException cairn
              ? ClientCommand.explain(cairn)
              : "unexpected " + thrown;
      failure =
          "The import ended early, at "
              + place(lineNumber)
              + ": "
              + why
              + " Run it again to continue.";
    }
    return false;
  }

  long confirmedRows() {
    return pipeline.confirmedRows();
  }
}
