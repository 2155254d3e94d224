package io.cairn.cli.bench;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Shell;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.PutAllException;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Loads a benchmark's data by putting each of its keys once. Stops at the first failure. */
final class BenchLoad {

  private final Shell shell;
  private final KeySpace keys;
  private final ValueSource values;
  private final SplittableRandom random;

  BenchLoad(Shell shell, KeySpace keys, BenchDataOptions data) {
    this.shell = shell;
    this.keys = keys;
    this.values = new ValueSource(data.valueSizes(), data.seed);
    this.random = new SplittableRandom(data.seed);
  }

  @SuppressWarnings("StreamToIterable") // putAll iterates once
  void run(CairnClient client, ConsistencyLevel level) throws InterruptedException {
    try (Progress progress = new Progress(shell, "load")) {
      Stream<Map.Entry<byte[], byte[]>> entries =
          LongStream.range(0, keys.count())
              .mapToObj(
                  number -> {
                    progress.update(number, number, keys.count());
                    return Map.entry(keys.key(number), values.next(random));
                  });
      client.putAll(entries::iterator, level);
    } catch (PutAllException failed) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      throw CliException.failed(
          "The load failed after %s keys: %s"
              .formatted(
                  Units.count(failed.entriesRead() - failed.failures().size()),
                  Objects.requireNonNull(failed.getCause()).getMessage()),
          failed);
    }
  }
}
