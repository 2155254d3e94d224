package io.cairn.cli.shell;

import java.time.Duration;

/** A command that moves a lot of data, and therefore needs long timeouts. */
public abstract class BulkCommand extends ClientCommand {
  @Override
  protected Duration defaultTimeout() {
    return Duration.ofSeconds(60);
  }
}
