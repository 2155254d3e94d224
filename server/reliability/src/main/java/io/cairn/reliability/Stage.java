package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import io.cairn.v1.DescribeResponse;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Everything that a {@link Nemesis} works with.
 *
 * @param disks the nodes' own disks, if they have any
 * @param registers the keys of the round
 * @param transfers transactions over several shards
 * @param client used to find out when the cluster serves again
 */
record Stage(
    FaultyCluster cluster,
    Disks disks,
    Random random,
    Registers registers,
    Transfers transfers,
    CairnClient client,
    Failovers failovers,
    StringBuilder story) {
  private static final int FAILOVER_LIMIT_SECONDS = 60;
  private static final long PROBE = 900;

  void tell(String what) {
    story.append("; ").append(what);
  }

  int anyShard() {
    return random.nextInt(FaultyCluster.SHARDS);
  }

  void pause(int fromMillis, int toMillis) {
    Waits.pauseMillis(fromMillis + random.nextInt(toMillis - fromMillis));
  }

  /** Returns a node that does not lead the shard. */
  int follower(int shard) {
    int leader = cluster.awaitLeader(shard);
    int nodes = cluster.members().size();
    return (leader - 1 + 1 + random.nextInt(nodes - 1)) % nodes + 1;
  }

  /**
   * Kills the leader of a shard, and measures two times. The first ends when a STRONG write to the
   * shard is confirmed. The second starts then, and ends when the transactions that the leader left
   * behind no longer lock any key.
   */
  void killLeader(int shard, int leader, boolean wasController) {
    cluster.member(leader).killMinusNine();
    long killed = System.nanoTime();
    String key = registers.keyOf(shard);
    while (!registers.put(client, PROBE, key, true)) {
      if (System.nanoTime() - killed > TimeUnit.SECONDS.toNanos(FAILOVER_LIMIT_SECONDS)) {
        throw new NotInTimeException(
            "no STRONG write on shard " + shard + " within 60 s of the kill of its leader");
      }
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killed);
    long confirmed = System.nanoTime();
    while (!transfers.areUnlocked(client)) {
      if (System.nanoTime() - confirmed > TimeUnit.SECONDS.toNanos(FAILOVER_LIMIT_SECONDS)) {
        throw new NotInTimeException(
            "keys are still locked 60 s after the first write to shard " + shard);
      }
    }
    long unlockMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - confirmed);
    failovers.add(wasController, millis, unlockMillis);
    tell(
        String.format(
            Locale.ROOT,
            "kill -9 of node %d, leader of shard %d%s, next STRONG write after %d ms, all keys unlocked %d"
                + " ms later",
            leader,
            shard,
            wasController ? " and controller" : "",
            millis,
            unlockMillis));
  }

  boolean isController(int nodeId) {
    DescribeResponse view = cluster.view();
    return view.getController() == nodeId;
  }
}
