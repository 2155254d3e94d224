package io.cairn.reliability.network;

import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;

/** The parts that all cases of a run share. They end with the process. */
record Site(
    Options options,
    Hosts hosts,
    Router router,
    HostedCluster cluster,
    Roles roles,
    SteadyLoad load,
    Writes writes) {

  static Site start(Options options) throws IOException {
    Files.createDirectories(options.folder());
    Hosts hosts = new Hosts(options.nodes());
    Router router = new Router(hosts);
    HostedCluster cluster = new HostedCluster(options);
    cluster.ids().forEach(id -> cluster.node(id).awaitAddress());
    Roles roles = new Roles(cluster);
    roles.start();
    roles.awaitWell();
    SteadyLoad load = new SteadyLoad();
    Writes writes = new Writes("steady/");
    load.start(cluster, roles.prefixes(), writes);
    return new Site(options, hosts, router, cluster, roles, load, writes);
  }

  /** Waits until the cluster is well, the leaders are spread, and all calls work. */
  void settle() {
    cluster.ids().forEach(id -> cluster.node(id).launch());
    roles.awaitWell();
    cluster.ids().forEach(roles::lead);
    roles.awaitWell();
    Moment well = Moment.now();
    if (!Waits.until(Duration.ofSeconds(60), 50, () -> load.stoppedSince(well).isEmpty())) {
      throw new NotInTimeException("calls do not work without a fault: " + load.stoppedSince(well));
    }
  }

  void restart(List<Integer> ids) {
    for (int id : ids) {
      System.out.println("  " + Moment.now() + " restart of node " + id);
      cluster.node(id).kill();
      cluster.node(id).launch();
    }
    ids.forEach(id -> cluster.node(id).awaitAddress());
  }
}
