package io.cairn.reliability.faults;

import java.io.IOException;
import java.util.List;

/**
 * Faults of some seconds between nodes. Clients still reach all nodes, so a stale read would be
 * noticed.
 */
final class Partitions {
  private Partitions() {}

  /** Drops everything between one node, usually a leader, and all others. Connections stay open. */
  static void isolate(Site site, Trial trial) {
    int victim = trial.leaderOrAny(4);
    trial.begin("node " + victim + " is isolated", victim);
    site.router().cut(victim, site.cluster().besides(victim));
    hold(trial);
  }

  /**
   * Drops what a node sends to the others, or what they send to it. Only the last packet of each
   * write is dropped, so TCP's acknowledgements pass, and the other direction still works.
   */
  static void oneWay(Site site, Trial trial) {
    int victim = trial.leaderOrAny(4);
    boolean isMute = trial.random().nextBoolean();
    List<Integer> one = List.of(victim);
    List<Integer> others = site.cluster().besides(victim);
    trial.begin("node " + victim + (isMute ? " sends" : " receives") + " nothing", victim);
    site.router()
        .filter(isMute ? one : others, isMute ? others : one, "tcp flags & psh == psh drop");
    hold(trial);
  }

  /** Drops everything between two nodes. All others reach both. */
  static void pair(Site site, Trial trial) {
    int one = site.roles().leader(trial.anyOf(site.homes()));
    int other = trial.anyOf(site.cluster().besides(one));
    trial.begin("nothing passes between nodes " + one + " and " + other, one);
    site.router().cut(one, List.of(other));
    hold(trial);
  }

  /** Breaks all connections of a node to the others, and refuses new ones. */
  static void reset(Site site, Trial trial) {
    int victim = trial.leaderOrAny(4);
    trial.begin("the connections of node " + victim + " are reset", victim);
    site.router()
        .filterBothWays(
            victim, site.cluster().besides(victim), "meta l4proto tcp reject with tcp reset");
    hold(trial);
  }

  static void delay(Site site, Trial trial) throws IOException {
    int victim = trial.leaderOrAny(4);
    int millis = trial.random().nextInt(40, 840);
    trial.begin("the round trips of node " + victim + " take " + millis + " ms", victim);
    site.router().delay(List.of(victim), site.cluster().besides(victim), millis);
    hold(trial);
  }

  private static void hold(Trial trial) {
    trial.pause(1_000, 6_000);
  }
}
