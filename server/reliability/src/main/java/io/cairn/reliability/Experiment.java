package io.cairn.reliability;

import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The parameters of all experiments.
 *
 * @param cairn the {@code bin/cairn} of a distribution
 * @param directory an empty folder for data, logs and mount points
 * @param random decides when a fault happens
 */
record Experiment(Path cairn, Path directory, Random random, PrintStream out) {
  static final int KEYS = 3_200;

  /**
   * Small segments and frequent flushes, so that faults also happen between two segments and while
   * the log is trimmed. Enough shards that their logs are synced together through the journal. The
   * JVM uses only the compiler that starts quickly.
   */
  static final Map<String, String> ENVIRONMENT =
      Map.of(
          "CAIRN_LOG_SEGMENT_SIZE", "2MiB",
          // A segment must have space for all accepted writes.
          "CAIRN_LIMITS_MAX_UNAPPLIED", "2MiB",
          "CAIRN_LOG_MAX_RECORD", "256KiB",
          "CAIRN_LIMITS_MAX_VALUE", "128KiB",
          "CAIRN_STORAGE_FLUSH_AFTER", "1MiB",
          "CAIRN_SPLIT_KEYS", splitKeys(8),
          "CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1");

  private static String splitKeys(int shards) {
    return IntStream.range(1, shards)
        .mapToObj(shard -> Content.key(shard * KEYS / shards).toStringUtf8())
        .collect(Collectors.joining(","));
  }

  /** The fault comes after at most this many acknowledged writes, or {@link #LOAD_LIMIT_MILLIS}. */
  static final int MAX_WRITES = 4_000;

  static final int LOAD_LIMIT_MILLIS = 5_000;

  /** The results of an experiment. */
  static final class Report {
    private long runs;
    private long acknowledged;
    private long lost;
    private long wronglyAcknowledged;

    void add(long acknowledgedWrites, List<String> complaints) {
      runs++;
      acknowledged += acknowledgedWrites;
      lost += complaints.size();
    }

    /** Counts each complaint of an extra check as a lost write, without counting a run. */
    void addCheck(List<String> complaints) {
      lost += complaints.size();
    }

    void addWronglyAcknowledged(long writes) {
      wronglyAcknowledged += writes;
    }

    long runs() {
      return runs;
    }

    long acknowledged() {
      return acknowledged;
    }

    /** True if no write was lost or wrongly acknowledged, and at least one was acknowledged. */
    boolean good() {
      return lost == 0 && wronglyAcknowledged == 0 && acknowledged > 0;
    }

    @Override
    public String toString() {
      return runs
          + " runs, "
          + acknowledged
          + " writes acknowledged, "
          + lost
          + " keys or writes wrong afterwards, "
          + wronglyAcknowledged
          + " writes acknowledged after a failed sync";
    }
  }

  /** Waits until a random number of writes is acknowledged. */
  void load(Writers writers) {
    writers.awaitAcknowledged(1 + random.nextInt(MAX_WRITES), LOAD_LIMIT_MILLIS);
  }

  /** Creates a standalone node without starting it. */
  LocalNode node(Path data, String logName, Map<String, String> environment) {
    return new LocalNode(
        Program.cairn(cairn).with(environment),
        LocalNodes.single(1, data, LocalNodes.freeAddress()),
        directory.resolve(logName));
  }

  /** Starts a standalone node, and waits until it answers a STRONG read. */
  static void serve(LocalNode node) {
    node.launch();
    node.awaitServing(Content.key(0));
  }

  void print(long run, Writers writers, List<String> complaints) {
    out.printf(
        Locale.ROOT,
        "run %d: %d acknowledged, errors %s, %d wrong%n",
        run,
        writers.acknowledged(),
        writers.errors(),
        complaints.size());
    complaints.stream().limit(20).forEach(complaint -> out.println("  " + complaint));
  }
}
