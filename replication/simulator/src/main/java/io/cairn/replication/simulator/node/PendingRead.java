package io.cairn.replication.simulator.node;

import io.cairn.replication.core.replica.WriteResult;
import java.util.function.Consumer;

/**
 * The context of a read barrier.
 *
 * @param isVerdict true if the read says that a condition is not met
 */
public record PendingRead(
    boolean isVerdict, Runnable onReadable, Consumer<WriteResult.Refusal> onRefused) {}
