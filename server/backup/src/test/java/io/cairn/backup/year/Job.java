package io.cairn.backup.year;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.backup.BackupDirectory;
import io.cairn.backup.BackupListener;
import io.cairn.backup.files.FakeTarget;
import io.cairn.backup.files.StoredCut;
import io.cairn.backup.year.Shelf.State;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One process of a command: its access to the shelf, and its output. Once killed, it changes no
 * file.
 */
final class Job implements FakeTarget, BackupListener {

  /** Unwinds the command of a killed job. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1L;
  }

  static final int IMMORTAL = Integer.MAX_VALUE;

  private static final Pattern RUN_BEGINS =
      Pattern.compile("(?:the new run|Continuing the run) (\\S+)\\.");

  private final Shelf shelf;
  private final Model model;
  private int life = IMMORTAL;

  /** The run that has begun and has no cut yet. */
  private @Nullable String copying;

  final BackupDirectory directory;
  final List<StoredCut> reported = new ArrayList<>();
  Consumer<Stage> onStage = stage -> {};

  /** Receives the number of keys that a restore has put into batches. */
  LongConsumer onRestored = keys -> {};

  Job(Shelf shelf, Model model) {
    this.shelf = shelf;
    this.model = model;
    directory = new BackupDirectory(this, model.clock, this);
  }

  /**
   * A job can be killed before and after each change of a file, at a new stage, and between
   * batches.
   */
  void killAfter(int moments) {
    life = moments;
  }

  boolean isKilled() {
    return life < 0;
  }

  boolean isCopying() {
    return copying != null;
  }

  boolean diesNext() {
    return life == 0;
  }

  void maybeDie() {
    if (--life < 0) {
      throw new Killed();
    }
  }

  private void refuseIf(State... states) throws IOException {
    if (List.of(states).contains(shelf.state())) {
      throw new IOException("The shelf refuses: " + shelf.state());
    }
  }

  @Override
  public void create(String name, byte[] content) throws IOException {
    maybeDie();
    refuseIf(State.UNREACHABLE, State.READ_ONLY);
    if (!shelf.hasSpace(content.length)) {
      copying = null;
      throw new IOException("No space left on device");
    }
    shelf.target.create(name, content);
    model.onStored(name, content);
    maybeDie();
  }

  @Override
  public void delete(String name) throws IOException {
    maybeDie();
    refuseIf(State.UNREACHABLE, State.READ_ONLY, State.REFUSES_DELETES);
    shelf.target.delete(name);
    maybeDie();
  }

  @Override
  public byte[] read(String name) throws IOException {
    refuseIf(State.UNREACHABLE);
    return shelf.target.read(name);
  }

  @Override
  public Map<String, Long> list() throws IOException {
    refuseIf(State.UNREACHABLE);
    return shelf.target.list();
  }

  @Override
  public String place(String name) {
    return "shelf/" + name;
  }

  @Override
  public void say(String sentence) {
    model.transcript.add("    " + sentence);
    Matcher run = RUN_BEGINS.matcher(sentence);
    if (run.find() && !hasCut(run.group(1))) {
      copying = run.group(1);
    } else if (sentence.contains(copying + " ends here")) {
      copying = null;
    }
  }

  private boolean hasCut(String run) {
    return files().keySet().stream()
        .anyMatch(file -> file.startsWith(run) && file.endsWith(".cut"));
  }

  @Override
  public void onCut(String run, StoredCut cut) {
    reported.add(cut);
    if (run.equals(copying)) {
      copying = null;
    }
    assertThat(model.intact(files())).as("a reported cut is intact").contains(model.backupOf(cut));
  }

  private Map<String, ByteString> files() {
    try {
      return shelf.files();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public Meter begin(Stage stage, long total) {
    if (stage != Stage.SPLIT) {
      onStage.accept(stage);
      maybeDie();
    }
    return stage == Stage.RESTORE ? onRestored::accept : Meter.NONE;
  }
}
