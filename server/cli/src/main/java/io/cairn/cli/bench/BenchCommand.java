package io.cairn.cli.bench;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Interruption;
import io.cairn.cli.shell.LevelOption;
import io.cairn.cli.shell.OutputForm;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.PutAllException;
import io.cairn.rig.load.LoopClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn bench}. Optionally loads the keys, lets a {@link BenchRun} generate the load, and
 * prints its result as a {@link BenchReport}.
 */
@Command(
    name = "bench",
    description = {
      "Measure the throughput and latency of a running node or cluster.",
      "Writes only keys that begin with --prefix, and leaves them there unless --clean-up is given. Ctrl-C ends it"
          + " early and prints what was measured. Exit code 1 if an operation failed."
    },
    footer = {
      "  cairn bench --load                        throughput with 64 operations in flight",
      "  cairn bench --load --rate 5000            latency at 5,000 operations per second",
      "  cairn bench --mix put=100 --in-flight 256 --svg puts.svg",
      "  cairn bench --mix get@eventual=90,scan=10 --keys zipfian --key-count 10000000 --load",
      "  cairn bench --clean-up -o json | jq .all"
    })
public final class BenchCommand extends ClientCommand {

  /** Operations in flight may use 1/8 of the heap, because each is in memory several times. */
  private static final int HEAP_PART = 8;

  @Mixin BenchPaceOptions pace;
  @Mixin BenchDataOptions data;

  @Option(names = "--load", order = 20, description = "First put every key once.")
  boolean load;

  @Option(names = "--clean-up", order = 21, description = "Delete the keys afterwards.")
  boolean cleanUp;

  @Option(
      names = "--svg",
      order = 22,
      paramLabel = "FILE",
      description = "Draw throughput over time and latency by percentile to this file.")
  @Nullable Path svg;

  @Option(
      names = {"-o", "--output", "--format"},
      order = 80,
      paramLabel = "table|json",
      defaultValue = "table",
      description = "table (default), or json: one object, times in microseconds.")
  OutputForm form;

  @Mixin LevelOption consistency;

  @Override
  protected void checkArguments() {
    pace.check();
    data.check(consistency.level);
    long bytes = data.bytesUnderWay(consistency.level, pace.inFlight());
    long room = Runtime.getRuntime().maxMemory() / HEAP_PART;
    if (bytes > room) {
      throw CliException.usage(
          ("Up to %s operations in flight could hold %s; this process has %s for them. Lower"
                  + " --in-flight, or give it more memory: CAIRN_JAVA_OPTS=-Xmx4g.")
              .formatted(Units.count(pace.inFlight()), Units.bytes(bytes), Units.bytes(room)));
    }
    if (svg != null) {
      checkWritable(svg);
    }
  }

  /** Refuses a file that cannot be written, before the measurement starts. */
  private static void checkWritable(Path file) {
    Path folder = file.toAbsolutePath().getParent();
    if (Files.isDirectory(file)) {
      throw CliException.usage("--svg " + file + " is a folder, not a file.");
    }
    if (Files.exists(file) ? !Files.isWritable(file) : folder == null || !canHoldFiles(folder)) {
      throw CliException.usage("--svg " + file + " cannot be written.");
    }
  }

  private static boolean canHoldFiles(Path folder) {
    return Files.isDirectory(folder) && Files.isWritable(folder);
  }

  @Override
  protected boolean sendsMuch() {
    return true;
  }

  @Override
  protected int run(CairnClient client) throws IOException, InterruptedException {
    data.checkLimits(client.describe().getLimits());
    List<CairnClient> clients = new ArrayList<>();
    clients.add(client);
    try {
      while (clients.size() < pace.connections) {
        clients.add(connect(endpoints()));
      }
      return run(clients);
    } finally {
      clients.subList(1, clients.size()).forEach(CairnClient::close);
    }
  }

  private int run(List<CairnClient> clients) throws IOException, InterruptedException {
    CairnClient client = clients.getFirst();
    KeySpace keys = data.keySpace();
    if (load) {
      loadKeys(client, keys);
    }
    try (ClientTarget target = new ClientTarget(clients, keys, data.scanLength)) {
      BenchRun run =
          new BenchRun(pace.plan(), data.workload(consistency.level), target, LoopClock.real());
      Interruption interruption = new Interruption(run::stop, reportTimeout());
      try {
        BenchResult result = measure(run);
        report(result);
        if (cleanUp) {
          client.clear(keys.all(), consistency.level);
        }
        return result.windowNanos() > 0 && result.areAllAnswered() ? ExitCode.OK : ExitCode.FAILED;
      } finally {
        interruption.end();
      }
    }
  }

  /** Loads the benchmark's data by putting each of its keys once. Stops at the first failure. */
  @SuppressWarnings("StreamToIterable") // putAll iterates once
  private void loadKeys(CairnClient client, KeySpace keys) throws InterruptedException {
    ValueSource values = new ValueSource(data.valueSizes(), data.seed);
    SplittableRandom random = new SplittableRandom(data.seed);
    try (Progress progress = new Progress(shell(), "load")) {
      Stream<Map.Entry<byte[], byte[]>> entries =
          LongStream.range(0, keys.count())
              .mapToObj(number -> {
                progress.update(number, number, keys.count());
                return Map.entry(keys.key(number), values.next(random));
              });
      client.putAll(entries::iterator, consistency.level);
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

  private BenchResult measure(BenchRun run) {
    try (BenchProgress progress = new BenchProgress(shell(), run)) {
      progress.start();
      return run.run();
    }
  }

  /** Returns how long Ctrl-C waits for the report. All answers come within the timeout. */
  private Duration reportTimeout() {
    return (timeout == null ? defaultTimeout() : timeout).multipliedBy(2).plusSeconds(5);
  }

  private void report(BenchResult result) throws IOException {
    if (result.windowNanos() == 0) {
      say("cairn: interrupted during the warm-up; nothing was measured.");
      return;
    }
    List<String> heading =
        List.of(
            "%s measured%s after %s of warm-up, %s"
                .formatted(
                    Units.duration(Duration.ofNanos(result.windowNanos())),
                    result.interrupted() ? " (interrupted)" : "",
                    Units.duration(pace.warmUp),
                    endpoints()),
            pace.describe(),
            data.describe(consistency.level));
    BenchReport report = new BenchReport(result, heading);
    if (form == OutputForm.JSON) {
      println(report.json());
    } else {
      report.printText(shell().out());
    }
    shell().out().flush();
    if (svg != null) {
      Files.writeString(svg, BenchChart.of(result, heading));
    }
  }
}
