package io.cairn.node.request;

import io.cairn.api.FailureStatus;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.Consistency;
import java.util.function.Consumer;

/** Clears the keys that a shard of this node has refused, wherever they are led by now. */
public interface ClearFinisher {
  /** True if another attempt may succeed after this refusal. */
  boolean mayOvercome(FailureStatus refusal);

  /**
   * Gives the result to one of the two consumers, on any thread.
   *
   * @return a task that stops further attempts, and makes the clear fail unless it has ended
   */
  Runnable clear(
      KeySelection keys,
      Consistency level,
      Caller<?> caller,
      Consumer<ClearResponse> onCleared,
      Consumer<FailureStatus> onFailure);
}
