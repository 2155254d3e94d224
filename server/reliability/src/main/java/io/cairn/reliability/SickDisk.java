package io.cairn.reliability;

import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import io.cairn.v1.DescribeResponse;
import java.util.concurrent.TimeUnit;

/**
 * Lets the disk of one node hang or crawl for a minute. No shard may go without a write for 15 s.
 * The node must hand over all its work, stay away, and come back afterwards.
 *
 * @param ofController true if the node is the controller; otherwise it leads a shard
 */
record SickDisk(Symptom symptom, boolean ofController) implements Nemesis {
  private static final long SICK_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long LONGEST_GAP_MILLIS = 15_000;

  enum Symptom {
    HUNG_SYNCS,
    CRAWLING_SYNCS,
    HUNG_READS
  }

  @Override
  public boolean needsAll() {
    return true;
  }

  @Override
  public void strike(Stage stage) {
    FaultyCluster cluster = stage.cluster();
    int nodeId = ofController ? cluster.awaitController() : cluster.awaitLeader(stage.anyShard());
    ClusterMember member = cluster.member(nodeId);
    String what =
        symptom + " on node " + nodeId + (stage.isController(nodeId) ? ", the controller" : "");
    stage.tell(what);
    try (WriteGaps gaps = new WriteGaps(stage.client(), member)) {
      switch (symptom) {
        case HUNG_SYNCS -> member.disk().delaySyncs(FaultyDisk.HANG);
        case CRAWLING_SYNCS -> member.disk().delaySyncs(400 + stage.random().nextInt(2_000));
        case HUNG_READS -> member.disk().delayReads(FaultyDisk.HANG);
      }
      boolean wasAway = false;
      for (long began = System.nanoTime(); System.nanoTime() - began < SICK_NANOS; ) {
        gaps.write(cluster.starts());
        require(gaps.longestMillis() < LONGEST_GAP_MILLIS, what + ": " + gaps);
        boolean isAway = !FaultyCluster.isAlive(cluster.view(), nodeId);
        require(isAway || !wasAway, what + ": it came back while it was sick");
        wasAway = hasHandedOver(cluster.view(), nodeId);
        Waits.pauseMillis(500);
      }
      require(wasAway, what + ": it has not handed over its work");
      stage.tell(gaps.toString());
    } finally {
      member.disk().mend();
    }
    cluster.awaitInSync(180);
  }

  static boolean hasHandedOver(DescribeResponse view, int nodeId) {
    return view.getController() != nodeId
        && !FaultyCluster.isAlive(view, nodeId)
        && view.getShardsList().stream()
            .noneMatch(shard -> shard.getInSyncReplicasList().contains(nodeId));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new NotInTimeException(otherwise);
    }
  }
}
