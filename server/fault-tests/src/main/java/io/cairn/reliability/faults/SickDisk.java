package io.cairn.reliability.faults;

import io.cairn.reliability.FaultyDisk;
import io.cairn.reliability.Shell;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Roles;
import io.cairn.rig.Waits;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;

/**
 * Lets the disk of one node hang or crawl for a minute. No shard may go without a write for 15 s,
 * not even for a stub that calls only this node. The node must hand over all its work, stay away,
 * and come back afterwards.
 *
 * @param ofController true if the node is the controller; otherwise it leads a shard
 */
record SickDisk(Symptom symptom, boolean ofController) implements Row.Steps {
  private static final int SICK_SECONDS = 60;
  private static final int LONGEST_STOP_SECONDS = 15;

  enum Symptom {
    HUNG_SYNCS,
    CRAWLING_SYNCS,
    HUNG_READS
  }

  @Override
  public void run(Site site, Trial trial) {
    int id =
        ofController ? site.roles().controller() : site.roles().leader(trial.anyOf(site.homes()));
    Member member = site.cluster().member(id);
    trial.begin(symptom + " on node " + id, id);
    switch (symptom) {
      case HUNG_SYNCS -> member.disk().delaySyncs(FaultyDisk.HANG);
      case CRAWLING_SYNCS -> member.disk().delaySyncs(trial.random().nextInt(400, 2_400));
      case HUNG_READS -> member.disk().delayReads(FaultyDisk.HANG);
    }
    boolean wasAway = false;
    while (trial.start().ageSeconds() < SICK_SECONDS) {
      DescribeResponse view = site.roles().newest();
      trial.expect(
          !wasAway || Roles.failed(view).contains(id), "the node came back while it was sick");
      wasAway = hasHandedOver(view, id);
      Waits.pauseMillis(500);
    }
    trial.expect(wasAway, "the node has not handed over its work");
    trial.expectStop(site.pulse().longestStopSince(trial.start()), LONGEST_STOP_SECONDS);
    if (site.cluster().ids().contains(id)) {
      trial.expectStop(
          site.load().trickle().longestStopThrough(id, trial.start()), LONGEST_STOP_SECONDS);
    }
    String status = status(site);
    trial.expect(
        status.contains(member.data() + " is sick")
            && status.contains("Every shard can be read and written."),
        "the status does not tell what is wrong: " + status);
  }

  private static boolean hasHandedOver(DescribeResponse view, int id) {
    return view.getController() != id
        && Roles.failed(view).contains(id)
        && view.getShardsList().stream()
            .noneMatch(shard -> shard.getInSyncReplicasList().contains(id));
  }

  private static String status(Site site) {
    try {
      return Shell.run(site.cluster().call("cluster", "status"));
    } catch (IOException unhealthy) {
      return String.valueOf(unhealthy.getMessage()).replaceAll("\\s+", " ");
    }
  }
}
