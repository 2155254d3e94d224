package io.cairn.cli.backup;

import io.cairn.backup.BackupListener;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Shell;
import java.util.Locale;

/** Prints a line for each message, and on a terminal a bar for each stage. */
record Printer(Shell shell) implements BackupListener {

  @Override
  public void say(String sentence) {
    shell.eraseLine();
    shell.err().println(sentence);
  }

  @Override
  public Meter begin(Stage stage, long total) {
    Progress progress = new Progress(shell, stage.name().toLowerCase(Locale.ROOT));
    return new Meter() {
      @Override
      public void update(long done) {
        switch (stage) {
          case VERIFY -> progress.updateBytes(done, total);
          case SPLIT -> progress.updateSteps((int) done, (int) total);
          case BACKUP, SALVAGE, RESTORE -> progress.update(done, done, total);
        }
      }

      @Override
      public void close() {
        progress.close();
      }
    };
  }
}
