package io.cairn.cli;

import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.Shell;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.Random;

/**
 * Runs the commands of a training run in this process, and discards what they print. A command that
 * fails on a busy machine does not end the run, because a cache without its classes still helps.
 */
record TrainingShell(String endpoints) {

  /** Enough rows for the code that runs once for each to reach the best compiler. */
  private static final int BULK_ROWS = 150_000;

  /** Makes an exception of this thread end the process, whatever other threads still run. */
  static void haltOnFailure() {
    Thread.currentThread().setUncaughtExceptionHandler((_, _) -> Runtime.getRuntime().halt(1));
  }

  void runShortCommands() {
    run("put key value");
    run("get key");
    run("get -o json key");
    run("exists key");
    run("expire key 1h");
    run("increment count");
    run("txn", "put a 1\nput b 2\n");
    run("keys");
    run("scan");
    run("delete key");
    run("get key");
    run("status");
    run("status -o json");
  }

  /**
   * Imports rows, backs them up and restores them.
   *
   * @param folder takes the rows and the backup
   */
  void runBulkCommands(Path folder) throws IOException {
    String rows = writeRows(folder.resolve("rows.tsv")).toString();
    String backup = folder.resolve("backup").toString();
    run("export --format jsonl");
    run(new String[] {"import", rows}, "");
    run(new String[] {"backup", "create", backup}, "");
    run(new String[] {"restore", backup, "--replace", "--yes"}, "");
    run("clear --yes");
  }

  /** Half of the values can be compressed, because a backup has other code for those. */
  private static Path writeRows(Path file) throws IOException {
    Random random = new Random(1);
    byte[] value = new byte[75];
    try (Writer rows = Files.newBufferedWriter(file)) {
      for (int i = 0; i < BULK_ROWS; i++) {
        if (i < BULK_ROWS / 2) {
          random.nextBytes(value);
        }
        rows.write("row/" + (BULK_ROWS + i) + "\t" + Base64.getEncoder().encodeToString(value));
        rows.write('\n');
      }
    }
    return file;
  }

  /**
   * @param line the arguments, separated by spaces
   */
  void run(String line) {
    run(line, "");
  }

  private void run(String line, String input) {
    run(line.split(" ", -1), input);
  }

  private void run(String[] args, String input) {
    Main.run(
        new Shell(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            new DataOut(OutputStream.nullOutputStream()),
            new PrintStream(OutputStream.nullOutputStream()),
            "",
            Map.of("CAIRN_ENDPOINTS", endpoints)),
        args);
  }
}
