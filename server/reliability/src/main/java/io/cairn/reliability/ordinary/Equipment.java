package io.cairn.reliability.ordinary;

import io.cairn.reliability.FaultyDisk;
import io.cairn.reliability.network.HostedCluster;
import io.cairn.reliability.network.Hosts;
import io.cairn.rig.Program;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Gives each node the disk, limits and JVM of an {@link Installation}. All of Cairn's own limits
 * and timeouts keep their defaults.
 *
 * @param groups names the nodes' cgroups, which exist already
 */
record Equipment(Installation installation, Path cairn, Path folder, String groups)
    implements HostedCluster.Machines {

  @Override
  public Program install(int id, Map<String, String> settings) throws IOException {
    Path data = OrdinaryDays.data(folder, id);
    settings.put("data-dir", data.toString());
    settings.put("split-keys", String.join(",", installation.splitKeys()));
    settings.values().removeIf(String::isEmpty);
    List<String> members =
        List.of(Objects.requireNonNull(settings.get("cluster.members")).split(","));
    settings.put("cluster.members", String.join(",", members.subList(0, installation.members())));
    if (id > installation.members()) {
      settings.put("peer-listen", Hosts.name(id) + ":" + HostedCluster.PEER_PORT);
    }
    if (installation.nodes() == 1) {
      settings.keySet().removeAll(List.of("cluster.name", "cluster.members", "tls.peer-ca"));
    }

    Map<String, String> environment = new HashMap<>(disk(id, data).environment());
    environment.put("CAIRN_CDS", "use");
    // A short day cannot wait for the optimising compiler, so a warm JVM is one without it.
    environment.put(
        "CAIRN_JAVA_OPTS",
        Hosts.JAVA_OPTIONS.stream()
            .filter(option -> !installation.isCold() || !option.contains("TieredStopAtLevel"))
            .collect(Collectors.joining(" ")));
    return OrdinaryDays.cgroup(groups, id)
        .running(Hosts.on(id, cairn.toString(), "start"))
        .with(environment);
  }

  private FaultyDisk disk(int id, Path data) throws IOException {
    try {
      FaultyDisk disk = FaultyDisk.create(folder.resolve("disk-" + id), data);
      disk.delaySyncs(installation.syncMillis());
      return disk;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while the disk was set up");
    }
  }
}
