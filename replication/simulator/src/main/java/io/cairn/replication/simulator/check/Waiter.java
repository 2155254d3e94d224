package io.cairn.replication.simulator.check;

import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The context of a proposal.
 *
 * @param name says in the transcript who has proposed
 * @param evaluation null for a write without a guard
 */
public record Waiter(String name, @Nullable WatchedGuard evaluation, Consumer<WriteResult> answer) {
  /** The name of the proposals that delete expired keys. */
  public static final String EXPIRY = "expiry";

  /** The name of the proposals that commands make. */
  public static final String COMMAND = "command";
}
