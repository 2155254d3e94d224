package io.cairn.cli.data;

import io.cairn.cli.rows.WrongFileException;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Shell;
import io.cairn.cli.shell.Units;
import java.util.ArrayList;
import java.util.List;

/**
 * Counts the rows that could not be imported and reports the first ones. Reports nothing until one
 * row was good: a file that begins with {@code maxMessages} bad rows probably has another format,
 * and is refused as a whole. Thread-safe.
 */
final class BadRows {

  private final Shell shell;
  private final Progress progress;
  private final int maxMessages;
  private final List<String> unreported = new ArrayList<>();
  private boolean anyGood;
  private long count;
  private String firstBad = "";
  private long notes;

  BadRows(Shell shell, Progress progress, int maxMessages) {
    this.shell = shell;
    this.progress = progress;
    this.maxMessages = maxMessages;
  }

  synchronized void add(String place, String why) {
    count++;
    if (count <= maxMessages) {
      unreported.add(place + ": " + why);
      firstBad = count == 1 ? unreported.getLast() : firstBad;
      reportIfAnyGood();
    }
  }

  /** Reports a remark about the file that does not stop the import, unless there were too many. */
  synchronized void note(String sentence) {
    if (++notes <= maxMessages) {
      unreported.add(sentence);
      reportIfAnyGood();
    }
  }

  /** Called for each row that could be read, which shows that the file has the right format. */
  synchronized void onGoodRow() {
    if (!anyGood) {
      anyGood = true;
      reportIfAnyGood();
    }
  }

  private void reportIfAnyGood() {
    if (anyGood && !unreported.isEmpty()) {
      progress.erase();
      unreported.forEach(shell.err()::println);
      unreported.clear();
    }
  }

  /**
   * Refuses the file if all rows so far were bad and there are at least {@code maxMessages} of
   * them.
   *
   * @param atEnd true at the end of the file, where one bad row is enough
   */
  synchronized void checkFile(boolean atEnd) throws WrongFileException {
    if (!anyGood && count >= (atEnd ? 1 : maxMessages)) {
      throw new WrongFileException("cannot be read in this format; " + firstBad);
    }
  }

  synchronized void tellHowManyMore() {
    if (count > maxMessages) {
      shell.err().println("... and " + Units.count(count - maxMessages, "more bad row") + ".");
    }
  }

  synchronized long count() {
    return count;
  }
}
