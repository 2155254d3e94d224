package io.cairn.client;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The attempts that wait for a slow leader, because a second attempt could not recover their
 * answer. After a second of silence the client keeps fetching the map, and ends such an attempt
 * only if another node leads. Thread-safe.
 */
final class PatientCalls {
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Attempt(Node node, long sentNanos) {
    boolean isSilent() {
      return System.nanoTime() - sentNanos >= SILENCE_NANOS;
    }
  }

  private final ClientState client;
  private final Map<Call<?, ?, ?>, Attempt> attempts = new ConcurrentHashMap<>();

  /** One check serves all calls: a timer for each would keep the requests of finished ones. */
  private final AtomicBoolean isCheckPlanned = new AtomicBoolean();

  PatientCalls(ClientState client) {
    this.client = client;
  }

  void add(Call<?, ?, ?> call, Node leader) {
    attempts.put(call, new Attempt(leader, System.nanoTime()));
    maybePlanCheck();
  }

  void remove(Call<?, ?, ?> call) {
    attempts.remove(call);
  }

  private void maybePlanCheck() {
    if (!attempts.isEmpty() && isCheckPlanned.compareAndSet(false, true)) {
      Deadlines.runLater(this::check, SILENCE_NANOS / 4);
    }
  }

  private void check() {
    isCheckPlanned.set(false);
    maybePlanCheck();
    for (Attempt attempt : attempts.values()) {
      if (attempt.isSilent()) {
        client.nodes().leave(attempt.node); // so that the map comes from another node
        client.cluster().refresh();
      }
    }
  }

  /** Ends the attempts at silent nodes that no longer lead. Adds all silent nodes to the set. */
  void onMap(ShardMap map, Set<Node> silent) {
    attempts.forEach(
        (call, attempt) -> {
          if (attempt.isSilent()) {
            silent.add(attempt.node);
            call.leaveFormerLeader(map);
          }
        });
  }
}
