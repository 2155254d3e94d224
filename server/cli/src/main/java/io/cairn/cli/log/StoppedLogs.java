package io.cairn.cli.log;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Units;
import io.cairn.node.data.DataDirectory;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.journal.LogInspector;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import picocli.CommandLine.Option;

/**
 * The options that select the logs of a stopped node. Refuses to read them if the node is running.
 */
final class StoppedLogs {

  @Option(
      names = "--data-dir",
      order = 1,
      paramLabel = "DIR",
      defaultValue = "cairn-data",
      description = "The node's data directory. Default: cairn-data.")
  Path dataDirectory;

  @Option(
      names = "--shard",
      order = 2,
      paramLabel = "N",
      defaultValue = "-1",
      description = "Only this shard's log. Default: all.")
  int shard;

  /**
   * Reads the logs one by one, prints a summary of each, and returns the exit code. A shared lock
   * prevents a node from starting meanwhile, but allows other readers. It needs only read access to
   * the lock file.
   */
  int inspect(DataOut out, BiFunction<Integer, Path, LogInspector.Visitor> visitorOfLog)
      throws IOException {
    Path shards = dataDirectory.resolve("shards");
    Path journal = dataDirectory.resolve(DataDirectory.JOURNAL);
    if (!Files.isDirectory(shards)) {
      throw CliException.failed(dataDirectory + " is not the data directory of a node.");
    }
    try (FileChannel channel =
            FileChannel.open(dataDirectory.resolve("LOCK"), StandardOpenOption.READ);
        FileLock lock = channel.tryLock(0, Long.MAX_VALUE, true)) {
      if (lock == null) {
        throw CliException.failed(
            "A node is running on " + dataDirectory + "; stop it first, because its log changes.");
      }
      boolean isCorrupt = false;
      for (int number : numbers(shards)) {
        Path log = shards.resolve(Integer.toString(number)).resolve("log");
        LogInspector.Summary summary =
            LogInspector.inspect(log, journal, visitorOfLog.apply(number, log));
        isCorrupt |= summary.corruptions() > 0;
        out.println(describe(number, summary));
      }
      return isCorrupt ? ExitCode.FAILED : ExitCode.OK;
    } catch (NoSuchFileException e) {
      throw CliException.failed(dataDirectory + " is not the data directory of a node.", e);
    } catch (LogFailedException e) {
      throw CliException.failed("The log cannot be read: " + e.getMessage() + ".", e);
    }
  }

  private List<Integer> numbers(Path shards) throws IOException {
    List<Integer> numbers = new ArrayList<>();
    try (var entries = Files.list(shards)) {
      entries
          .map(path -> String.valueOf(path.getFileName()))
          .filter(name -> name.matches("\\d{1,6}"))
          .map(Integer::valueOf)
          .filter(number -> shard < 0 || number == shard)
          .sorted()
          .forEach(numbers::add);
    }
    if (numbers.isEmpty()) {
      throw CliException.failed(
          shard < 0
              ? "There are no shards in " + shards + "."
              : "There is no shard " + shard + ".");
    }
    return numbers;
  }

  /** Returns a line that summarizes a log. */
  private static String describe(int shard, LogInspector.Summary summary) {
    return String.format(
        Locale.ROOT,
        "shard %d: %s segments, %s records, %s operations, offsets [%d, %d), last epoch %d: %s",
        shard,
        Units.count(summary.segments()),
        Units.count(summary.records()),
        Units.count(summary.operations()),
        summary.startOffset(),
        summary.endOffset(),
        summary.lastEpoch(),
        summary.corruptions() == 0 ? "intact" : summary.corruptions() + " CORRUPTIONS");
  }
}
