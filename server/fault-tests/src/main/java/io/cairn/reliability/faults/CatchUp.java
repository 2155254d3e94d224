package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.reliability.bed.Alarm;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Router;
import io.cairn.reliability.load.Ledger;
import io.cairn.rig.LocalNodes;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.util.List;

/**
 * Rows in which a follower lacks data, and returns behind a thin link.
 *
 * @param leastShare the part of the link's speed at which the missed bytes must arrive
 */
record CatchUp(int megabits, int roundTripMillis, int megabytes, double leastShare) {
  private static final int VALUE_BYTES = 50_000;

  /**
   * The transfer is timed from when this part of it has passed, which is more than handshakes and
   * probes need.
   */
  private static final double BEGUN = 0.05;

  void byRecords(Site site, Trial trial) throws IOException {
    String shard = site.roles().lead(site.roles().controller());
    int victim = site.roles().follower(shard);
    double loadRate = loadRate(site, victim);
    trial.begin("node " + victim + " misses records; " + this, victim);
    site.router().cut(victim, site.cluster().besides(victim));
    trial.within(
        Trial.TARGET_SECONDS,
        () -> !site.roles().shard(shard).getInSyncReplicasList().contains(victim));
    long missedBytes = fill(site, trial, trial.bulk(), shard);
    Router.Bottleneck link = throttle(site, victim);
    site.router().removeFilters();
    trial.within(trial.start().ageSeconds() + 30, () -> link.sentBytes() > BEGUN * missedBytes);
    // Loses the acknowledgements, while the records under way still arrive.
    site.hosts().resetConnections(victim, site.cluster().peerPort());
    judge(site, trial, victim, shard, link, missedBytes, loadRate);
  }

  /** The replica's folder is deleted, because by default the log keeps a gigabyte of records. */
  void bySnapshot(Site site, Trial trial) throws IOException {
    trial.awaitRecovery();
    String shard = Keys.IDLE;
    long missedBytes = fill(site, trial, site.load().ledger(), shard);
    int number = site.roles().shard(shard).getShard();
    Member victim = site.cluster().member(site.roles().follower(shard));
    double loadRate = loadRate(site, victim.id());
    trial.begin("node " + victim.id() + " needs a snapshot; " + this, victim.id());
    trial.cause(victim, Alarm.BAD_DISK);
    victim.stop();
    LocalNodes.delete(victim.data().resolve("shards/" + number));
    Router.Bottleneck link = throttle(site, victim.id());
    victim.startAsItIs();
    judge(site, trial, victim.id(), shard, link, missedBytes, loadRate);
    trial.expect(
        victim.logOfThisStart().contains("Shard " + number + " was copied"),
        "no snapshot was installed");
  }

  /** Returns the bytes that the ledger then has in the shard. */
  private long fill(Site site, Trial trial, Ledger writes, String shard) {
    long values = (megabytes * 1_000_000L - writes.bytesIn(shard)) / VALUE_BYTES;
    try (CairnClient client = site.cluster().client().build()) {
      trial.expectNone(
          "failed puts",
          writes
              .putMany(client, List.of(shard), VALUE_BYTES, 8, started -> started < values)
              .failures());
    }
    return writes.bytesIn(shard);
  }

  /** Returns the bytes a second that the run's own load sends over the link. */
  private static double loadRate(Site site, int victim) throws IOException {
    Router.Bottleneck wide = site.router().throttle(site.cluster().besides(victim), victim, 100, 0);
    Moment start = Moment.now();
    start.plus(2).await();
    double rate = wide.sentBytes() / start.ageSeconds();
    site.router().heal();
    return rate;
  }

  private Router.Bottleneck throttle(Site site, int victim) throws IOException {
    return site.router()
        .throttle(site.cluster().besides(victim), victim, megabits, roundTripMillis);
  }

  private void judge(
      Site site,
      Trial trial,
      int victim,
      String prefix,
      Router.Bottleneck link,
      long missedBytes,
      double loadRate) {
    ShardDescription shard = site.roles().shard(prefix);
    long endOffset =
        site.cluster()
            .member(site.roles().leader(prefix))
            .replica(shard.getShard())
            .getHighWatermark();
    trial.expect(endOffset > 0, "the leader does not tell its offset");
    double idealSeconds = missedBytes * 8 / (megabits * 1e6);
    double limitSeconds = trial.start().ageSeconds() + 30 + idealSeconds / leastShare;
    Moment returned = Moment.now();
    trial.within(limitSeconds, () -> link.sentBytes() > BEGUN * missedBytes);
    Moment begun = Moment.now();
    long earlyBytes = link.sentBytes();
    boolean hasAll =
        trial.within(
            limitSeconds,
            () ->
                site.cluster().member(victim).replica(shard.getShard()).getDurableEndOffset()
                    >= endOffset);
    double share = idealSeconds * (missedBytes - earlyBytes) / missedBytes / begun.ageSeconds();
    double ratio = (link.sentBytes() - loadRate * returned.ageSeconds()) / missedBytes;
    trial.figure(
        (hasAll ? "caught up after " : "still behind after ")
            + Trial.number(returned.ageSeconds())
            + " s");
    trial.figure("sent / missed " + Trial.number(ratio));
    trial.expect(hasAll, "the follower does not catch up");
    trial.expect(ratio <= 1.5, "more than 1.5 times the missed bytes were sent");
    if (hasAll) {
      trial.figure("share of the link " + Trial.number(share));
      trial.expect(share >= leastShare, "the share of the link is below " + leastShare);
    }
    trial.allowChanges();
    trial.expectService();
  }
}
