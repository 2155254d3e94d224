package io.cairn.cli.data;

import io.cairn.api.FeedCursors;
import io.cairn.cli.rows.JsonLinesCodec;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Interruption;
import io.cairn.cli.shell.Json;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.WatchOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn watch}. */
@Command(
    name = "watch",
    description = {
      "Print each change as soon as it is committed: event, tab, key, tab, value.",
      "The event is put, delete, expired, clear (with the range's start and end), or"
          + " entry (with --snapshot).",
      "Keys and values are printed as by `cairn scan`. Stop with Ctrl-C."
    },
    footer = {
      "  cairn watch                               every key, from now on",
      "  cairn watch greeting                      one key",
      "  cairn watch --prefix user/ -o json        with versions, one object per line",
      "  cairn watch --snapshot                    the existing keys first, then the changes",
      "  cairn watch --cursor-file place           resume where the previous watch stopped"
    })
public final class WatchCommand extends ClientCommand {
  /** How long a signal waits until the last batch is printed and its cursor is saved. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  @Parameters(
      arity = "0..*",
      paramLabel = "KEY",
      description = "The keys to watch; none for all, or for those of a range.")
  @Nullable List<String> keys;

  @Mixin RangeOptions range;

  @Option(
      names = "--snapshot",
      order = 4,
      description = "Print the existing keys first, then the changes.")
  boolean snapshot;

  @Option(
      names = "--cursor-file",
      order = 5,
      paramLabel = "FILE",
      description =
          "Save the cursor in this file, and resume from it if it exists. After a crash,"
              + " the last changes may be printed again.")
  @Nullable Path cursorFile;

  @Option(
      names = "--cursor-key",
      order = 6,
      paramLabel = "KEY",
      description =
          "Save the cursor in this key instead, so that any machine can resume. Puts of"
              + " this key are not printed.")
  @Nullable String cursorKey;

  @Option(names = "--deletes", order = 7, description = "Print only events that delete keys.")
  boolean deletes;

  @Option(
      names = "--limit",
      order = 8,
      paramLabel = "N",
      description = "Exit after N changes; 0 for no limit.")
  long limit;

  @Mixin DataFormat format;
  @Mixin BytesOption bytes;

  private long printed;

  @Override
  protected void checkArguments() {
    bytes.check();
    selection();
    if (cursorFile != null && cursorKey != null) {
      throw CliException.usage("Give either --cursor-file or --cursor-key.");
    }
    if (limit < 0) {
      throw CliException.usage("--limit must be 0 (for never) or more, not " + limit + ".");
    }
  }

  private WatchOptions selection() {
    List<String> given = keys;
    if (given == null || given.isEmpty()) {
      return range.isEverything() ? WatchOptions.all() : WatchOptions.in(range.range(bytes));
    }
    if (!range.isEverything()) {
      throw CliException.usage("Give either keys, or a range of keys.");
    }
    return WatchOptions.key(
        given.stream().map(key -> bytes.parse("KEY", key)).toArray(byte[][]::new));
  }

  @Override
  protected int run(CairnClient client) throws IOException {
    while (!watch(client)) {}
    return ExitCode.OK;
  }

  /**
   * Runs one watch. Returns false if a batch had more changes than {@code --limit} allows, and the
   * watch must restart at its saved cursor with smaller batches. A cursor exists only at the end of
   * a batch, so the last printed change must end one.
   */
  private boolean watch(CairnClient client) throws IOException {
    WatchOptions options = selection().maxBatch(remainingChanges());
    if (deletes) {
      options = options.only(Change.Type.DELETE, Change.Type.EXPIRED, Change.Type.RANGE_DELETE);
    }
    byte[] cursor = cursorFile == null ? null : new CursorFile(cursorFile).readOrNull(client);
    if (cursor != null) {
      options = options.from(cursor);
    } else if (snapshot) {
      options = options.snapshotFirst();
    }
    String key = cursorKey;
    if (key != null) {
      options = options.cursorIn(bytes.parse("--cursor-key", key));
    }
    try (Changes changes = client.watch(options)) {
      return printUntilSignal(changes);
    } catch (CairnException e) {
      // The client names the key of a cursor itself.
      if (FeedCursors.isLost(e.reason()) && cursorFile != null) {
        throw CliException.failed(
            e.getMessage() + " Delete " + cursorFile + ", and begin again with --snapshot.", e);
      }
      throw e;
    }
  }

  private int remainingChanges() {
    return limit == 0 ? Integer.MAX_VALUE : (int) Math.min(limit - printed, Integer.MAX_VALUE);
  }

  /** A signal ends the loop after a whole batch, so that the next watch repeats nothing. */
  private boolean printUntilSignal(Changes changes) throws IOException {
    Interruption interruption = new Interruption(changes::close, PATIENCE);
    try {
      boolean isDone = print(changes);
      changes.close();
      return isDone;
    } finally {
      interruption.end();
    }
  }

  private boolean print(Changes changes) throws IOException {
    DataOut out = shell().out();
    byte[] ownKey = cursorKey == null ? null : bytes.parse("--cursor-key", cursorKey);
    for (ChangeBatch batch : changes) {
      List<Change> toPrint = new ArrayList<>(batch.changes());
      toPrint.removeIf(change -> !change.isGone() && Arrays.equals(change.key(), ownKey));
      if (toPrint.size() > remainingChanges()) {
        if (cursorFile != null || cursorKey != null) {
          return false; // the cursor would skip the rest, so a new watch asks for a smaller batch
        }
        toPrint = toPrint.subList(0, remainingChanges());
      }
      toPrint.forEach(change -> print(change, out));
      printed += toPrint.size();
      out.flush();
      if (cursorFile != null) {
        new CursorFile(cursorFile).write(batch.cursor());
      }
      if (remainingChanges() <= 0) {
        changes.next(Duration.ZERO); // saves this batch's cursor in --cursor-key
        break;
      }
    }
    return true;
  }

  private void print(Change change, DataOut out) {
    if (format.isJson()) {
      out.println(json(change));
      return;
    }
    out.print(nameOf(change.type()));
    out.write('\t');
    out.write(bytes.formatOnOneLine(change.key()));
    boolean isClear = change.type() == Change.Type.RANGE_DELETE;
    byte[] second = isClear ? change.end() : change.value();
    if (second != null) {
      out.write('\t');
      out.write(isClear ? bytes.formatOnOneLine(second) : bytes.lineNotation().write(second));
    }
    out.write('\n');
  }

  private static String nameOf(Change.Type type) {
    return type == Change.Type.RANGE_DELETE ? "clear" : type.name().toLowerCase(Locale.ROOT);
  }

  private String json(Change change) {
    return Json.object(json -> {
      json.name("type").value(nameOf(change.type()));
      JsonLinesCodec.writeKey(json, "key", change.key(), bytes.hasTuples());
      if (change.type() == Change.Type.RANGE_DELETE) {
        JsonLinesCodec.writeKey(json, "end", change.end(), bytes.hasTuples());
      }
      byte[] value = change.value();
      if (value != null) {
        JsonLinesCodec.writeBytes(json, "value", value);
      }
      json.name("version").value(change.version());
      json.name("modified").value(Instant.ofEpochMilli(change.modifiedMillis()).toString());
    });
  }
}
