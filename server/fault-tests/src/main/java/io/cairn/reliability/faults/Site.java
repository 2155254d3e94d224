package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Balancer;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Equipment;
import io.cairn.reliability.bed.Hosts;
import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Roles;
import io.cairn.reliability.bed.Router;
import io.cairn.reliability.load.Load;
import io.cairn.reliability.load.Pulse;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.NotInTimeException;
import java.io.IOException;
import java.util.List;

/** The parts that all rounds of a run share. They end with the process. */
public record Site(
    Cluster cluster, Roles roles, Balancer balancer, Load load, double firstStartSeconds) {
  /** The time for a job on an installation's bulk data. */
  static final int LARGE_JOB_SECONDS = 1_200;

  /** Starts the nodes and the load. */
  public static Site start(Equipment equipment) throws IOException, InterruptedException {
    Cluster cluster = new Cluster(equipment);
    Roles roles = new Roles(cluster);
    Balancer balancer = new Balancer(cluster);
    balancer.start();
    Moment launched = Moment.now();
    cluster.startAll();
    roles.start();
    roles.awaitWell();
    double seconds = launched.ageSeconds();
    cluster.ids().forEach(balancer::admit);
    return new Site(cluster, roles, balancer, new Load(cluster, balancer), seconds);
  }

  /** Waits until the cluster is well, and all calls work. */
  public void awaitService() {
    roles.awaitWell();
    awaitCalls();
  }

  /** Waits until each kind of call has worked once more in each home. */
  void awaitCalls() {
    Moment now = Moment.now();
    try {
      cluster.await("calls that work", 60, () -> pulse().stoppedSince(now).isEmpty());
    } catch (NotInTimeException stuck) {
      throw new NotInTimeException(
          stuck.getMessage() + ": " + pulse().stoppedSince(now) + "; " + roles);
    }
  }

  /** Kills a node, and returns when the others go on without it. */
  void failOver(Member member) {
    member.kill();
    cluster.await(
        "the failover", 120, () -> LocalCluster.isInSync(roles.newest(), cluster.ids().size() - 1));
  }

  /** Starts a node, and returns when it has caught up on the bulk data. */
  void rejoin(Member member) throws IOException {
    member.start();
    cluster.await("node " + member.id() + " to catch up", LARGE_JOB_SECONDS, roles::isWell);
  }

  public Installation installation() {
    return cluster.installation();
  }

  List<String> homes() {
    return installation().homes();
  }

  Hosts hosts() {
    return cluster.hosts();
  }

  public Router router() {
    return cluster.router();
  }

  public Pulse pulse() {
    return load.pulse();
  }
}
