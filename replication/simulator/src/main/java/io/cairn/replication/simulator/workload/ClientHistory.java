package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.check.ClusterTruth;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.Invocation;
import io.cairn.replication.simulator.node.Response;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Records the reads and writes of a client's current request in the history. */
final class ClientHistory {
  private record Open(int operation, String key, Action action) {}

  private final ClusterTruth truth;
  private final long client;
  private final List<Open> open = new ArrayList<>();

  /** The newest value of each key that the client knows. */
  private final Map<String, String> lastSeen = new HashMap<>();

  ClientHistory(ClusterTruth truth, long client) {
    this.truth = truth;
    this.client = client;
  }

  /** Returns the value that the client last saw or wrote; null if the key was absent. */
  @Nullable String lastSeenOrNull(String key) {
    return lastSeen.get(key);
  }

  void see(String key, @Nullable String value) {
    lastSeen.compute(key, (_, old) -> value);
  }

  void begin(String key, Action action, Consistency level) {
    if (action.kind() == Action.Kind.CLEAR || Keys.REGISTERS.contains(key)) {
      int operation =
          truth.history.invoke(truth.world.nowMicros(), new Invocation(client, key, action, level));
      open.add(new Open(operation, key, action));
    }
  }

  /** The operations that have begun take effect together. */
  void join() {
    truth.transactions.add(open.stream().map(Open::operation).toList());
  }

  /** Completes the reads of the keys that have a value here, or are known to be absent. */
  void onRead(Response response, Map<String, @Nullable Versioned> values) {
    for (Open read : List.copyOf(open)) {
      if (read.action.kind() == Action.Kind.READ && values.containsKey(read.key)) {
        Versioned seen = values.get(read.key);
        String value = seen == null ? null : seen.value();
        see(read.key, value);
        complete(
            read,
            Answer.value(value)
                .from(response.source(), response.epoch(), seen == null ? -1 : seen.offset()));
      }
    }
  }

  /** Completes the first open write of this key. */
  void onWritten(Response response, String key, long version) {
    open.stream()
        .filter(each -> each.action.kind() != Action.Kind.READ && each.key.equals(key))
        .findFirst()
        .ifPresent(write -> {
          see(key, write.action.valueAfter());
          complete(
              write,
              version == CommittedOperations.UNKNOWN_VERSION
                  ? Answer.done()
                  : Answer.done().from(response.source(), response.epoch(), version));
        });
  }

  /** Completes all that is still open. */
  void end(Answer answer) {
    List.copyOf(open).forEach(each -> complete(each, answer));
  }

  void giveUp(boolean maybeApplied) {
    end(maybeApplied ? Answer.unknown() : Answer.failed());
  }

  private void complete(Open operation, Answer answer) {
    open.remove(operation);
    truth.history.complete(operation.operation, truth.world.nowMicros(), answer);
  }
}
