package io.cairn.cli.shell;

import java.time.Duration;

/** A command that moves much data, so that it needs throughput, and patience with a busy node. */
public abstract class BulkCommand extends ClientCommand {
  @Override
  protected Duration defaultTimeout() {
    return Duration.ofSeconds(60);
  }

  @Override
  protected boolean sendsMuch() {
    return true;
  }
}
