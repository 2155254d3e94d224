package io.cairn.client.internal;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The calls that wait between two attempts. Each continues when its pause has ended, or earlier if
 * the client learns where the leader is: from a new map, or because the leader answers another
 * call. This class also tracks the attempts that are under way at a leader that may be hung, and
 * ends them when a new map names another leader. Thread-safe.
 */
final class WaitingCalls {

  private final CallState client;

  /** The attempts that keep waiting for a slow leader instead of timing out. */
  private final SlowLeaderCalls patient;

  /**
   * The calls that are between two attempts. The thread that removes a call from this set makes its
   * next attempt, so that the timer and a new map cannot both do so.
   */
  private final Set<Call<?, ?, ?>> pausing = ConcurrentHashMap.newKeySet();

  /** The pausing calls that have not found the leader of their shard, by shard. */
  private final Map<Integer, Set<Call<?, ?, ?>>> seeking = new ConcurrentHashMap<>();

  /** Calls that were sent to the leader again after a timeout. That leader may be hung. */
  private final Set<Call<?, ?, ?>> atSilentLeaders = ConcurrentHashMap.newKeySet();

  WaitingCalls(CallState client) {
    this.client = client;
    patient = new SlowLeaderCalls(client);
  }

  SlowLeaderCalls patient() {
    return patient;
  }

  /** Makes the next attempt of a call after a pause, or earlier if the client finds the leader. */
  void retryLater(Call<?, ?, ?> call, long pauseNanos) {
    pausing.add(call);
    Route route = call.route();
    if (route.soughtShard() != Route.NONE) {
      seeking.compute(
          route.soughtShard(),
          (shard, others) -> {
            Set<Call<?, ?, ?>> calls = others == null ? new HashSet<>() : others;
            calls.add(call);
            return calls;
          });
    }
    client.timer().schedule(() -> retry(call), pauseNanos);
    ShardMap map = client.cluster().mapOrNull();
    if (client.isClosed() || (map != null && route.awaitsLeader() && route.goesElsewhere(map))) {
      retry(call); // the close or the new map came before the call was added
    }
  }

  private void retry(Call<?, ?, ?> call) {
    if (pausing.remove(call)) {
      seeking.computeIfPresent(
          call.route().soughtShard(),
          (shard, calls) -> {
            calls.remove(call);
            return calls.isEmpty() ? null : calls;
          });
      call.retry();
    }
  }

  /**
   * Retries the calls that are waiting to find a shard's leader, because it has just answered
   * another call.
   */
  void onLeaderAnswered(Route answered) {
    Set<Call<?, ?, ?>> calls = seeking.isEmpty() ? null : seeking.remove(answered.shard());
    if (calls != null) {
      for (Call<?, ?, ?> call : calls) {
        if (pausing.remove(call)) {
          call.route().onLeaderFound();
          call.retry();
        }
      }
    }
  }

  /**
   * Continues the calls whose shard has another leader in a new map. While others still wait for a
   * leader, the map is fetched again from the next node, because the node just asked may be cut off
   * from the cluster.
   *
   * <p>It works on copies of the sets. An attempt that fails at once puts its call back, and an
   * iterator of the set itself could then meet that call again and again.
   */
  void onMap(ShardMap map) {
    Node asked = client.nodes().preferred();
    List.copyOf(atSilentLeaders).forEach(call -> call.leaveFormerLeader(map));
    takeDetours();
    // Collects the nodes that should not be asked for the next map, because they are silent or
    // calls have failed at them. anyAwaits is true if a call still needs a newer map.
    Set<Node> failed = new HashSet<>();
    patient.onMap(map, failed);
    boolean anyAwaits = !atSilentLeaders.isEmpty() || !failed.isEmpty();
    atSilentLeaders.forEach(call -> call.route().addFailed(failed));
    for (Call<?, ?, ?> call : List.copyOf(pausing)) {
      Route route = call.route();
      if (route.awaitsLeader()) {
        if (route.goesElsewhere(map)) {
          retry(call);
        } else {
          anyAwaits = true;
          route.addFailed(failed);
        }
      }
    }
    if (anyAwaits) {
      client.detours().addLost(failed);
      client.nodes().leave(asked, failed);
      client.cluster().refresh();
    }
  }

  void addAtSilentLeader(Call<?, ?, ?> call) {
    atSilentLeaders.add(call);
  }

  void removeAtSilentLeader(Call<?, ?, ?> call) {
    atSilentLeaders.remove(call);
  }

  /**
   * Ends those attempts at silent leaders that can be repeated through a <i>detour</i>: another
   * node, which forwards the call. A detour is possible only once probes have found the leader
   * unreachable from this client, and the shard map shows that it is alive. Either may happen last,
   * so this is called after both.
   */
  void takeDetours() {
    List.copyOf(atSilentLeaders).forEach(Call::leaveSilentPath);
  }

  /** Makes the next attempt of all calls now. */
  void retryAll() {
    pausing.forEach(this::retry);
  }
}
