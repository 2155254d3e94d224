package io.cairn.cli.shell;

import io.cairn.client.ConsistencyLevel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that set the consistency level of a read, or the maximum age of its data. */
public final class ReadLevelOption {

  @Option(
      names = "--consistency",
      order = 84,
      paramLabel = "strong|eventual",
      completionCandidates = LevelOption.Candidates.class,
      description =
          "strong (default): the read is linearizable. eventual: it returns the contacted"
              + " replica's data, which may be stale.")
  @Nullable ConsistencyLevel level;

  @Option(
      names = "--max-staleness",
      order = 85,
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "Read from any replica whose data is at most this old, such as 2s. Cannot be"
              + " combined with --consistency.")
  @Nullable Duration maxStaleness;

  /** Refuses options that contradict each other, before any node is asked. */
  public void check() {
    if (maxStaleness != null && level != null && level != ConsistencyLevel.SESSION) {
      throw CliException.usage("Give either --max-staleness or --consistency.");
    }
  }

  public ConsistencyLevel level() {
    return maxStaleness != null
        ? ConsistencyLevel.SESSION
        : level == null ? ConsistencyLevel.STRONG : level;
  }

  /** Returns how old the data may be; zero for any age. */
  public Duration maxStaleness() {
    return maxStaleness == null ? Duration.ZERO : maxStaleness;
  }
}
