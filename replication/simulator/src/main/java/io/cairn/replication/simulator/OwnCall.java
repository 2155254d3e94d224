package io.cairn.replication.simulator;

import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;

/** The context of a request that comes from the process itself, not from a client. */
sealed interface OwnCall {
  record Write(Consumer<WriteResult> answer) implements OwnCall {}

  /**
   * @param answer gets false if the read may not be answered
   */
  record Read(Consumer<Boolean> answer) implements OwnCall {}
}
