package io.cairn.cli.shell;

import io.cairn.client.ConsistencyLevel;
import picocli.CommandLine.Option;

/** The consistency level of a read or write. */
public final class LevelOption {

  @Option(
      names = "--consistency",
      order = 84,
      paramLabel = "strong|eventual",
      defaultValue = "strong",
      completionCandidates = Candidates.class,
      description =
          "strong (default): a write is fsynced on every in-sync replica, and a read is"
              + " linearizable. eventual: a write is fsynced on the leader and may be lost in a"
              + " failover, and a read may be stale.")
  public ConsistencyLevel level;

  /** The levels in lower case, for completion. */
  static final class Candidates extends java.util.ArrayList<String> {
    private static final long serialVersionUID = 1L;

    Candidates() {
      super(java.util.List.of("strong", "eventual"));
    }
  }
}
