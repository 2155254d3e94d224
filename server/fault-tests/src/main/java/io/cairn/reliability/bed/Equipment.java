package io.cairn.reliability.bed;

import io.cairn.reliability.Cgroup;
import io.cairn.rig.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Gives the nodes of an {@link Installation} their limits, settings and JVM.
 *
 * @param cairn the {@code bin/cairn} of a distribution
 * @param folder for logs, data and disks
 * @param groups names the cgroups, which must be deleted from outside when the run has ended
 */
public record Equipment(Installation installation, Path cairn, Path folder, String groups) {
  private static final Map<String, String> SMALL =
      Map.ofEntries(
          Map.entry("CAIRN_LOG_SEGMENT_SIZE", "2MiB"),
          Map.entry(
              "CAIRN_LIMITS_MAX_UNAPPLIED",
              "2MiB"), // a segment must have space for all accepted writes
          Map.entry("CAIRN_LOG_MAX_RECORD", "256KiB"),
          Map.entry("CAIRN_LIMITS_MAX_VALUE", "128KiB"),
          Map.entry("CAIRN_LOG_DISK_RESERVE", "8MiB"),
          Map.entry("CAIRN_STORAGE_FLUSH_AFTER", "1MiB"),
          Map.entry("CAIRN_STORAGE_BLOCK_CACHE", "8MiB"),
          Map.entry("CAIRN_STORAGE_WRITE_BUFFER", "2MiB"),
          Map.entry("CAIRN_STORAGE_WRITE_MEMORY", "8MiB"),
          Map.entry("CAIRN_STORAGE_SCRUB_EVERY", "20s"),
          Map.entry("CAIRN_RETRY_WINDOW_BYTES", "2MiB"));

  /** The number of hosts: those of the nodes, one for a node that joins, and one for a clone. */
  int hosts() {
    return installation.nodes() + 2;
  }

  private Cgroup cgroup(int host) {
    return new Cgroup(groups + "-" + host);
  }

  private boolean hasLimits() {
    return installation.memoryMib() > 0 || installation.processors() > 0;
  }

  void createLimits() throws IOException {
    for (int host = 1; hasLimits() && host <= hosts(); host++) {
      cgroup(host).create(installation.memoryMib(), installation.processors());
    }
  }

  public void deleteLimits() throws IOException {
    for (int host = 1; host <= hosts(); host++) {
      cgroup(host).delete();
    }
  }

  /** Returns the command that starts a node on this host. */
  Program program(int host) {
    return limited(host, Hosts.on(host, cairn.toString(), "start"));
  }

  /** Returns the command that starts a node on the client's host, within the clone's limits. */
  Program standalone() {
    return limited(hosts(), List.of(cairn.toString(), "start"))
        .with(Map.of("CAIRN_CDS", "use", "CAIRN_JAVA_OPTS", String.join(" ", Hosts.JAVA_OPTIONS)));
  }

  private Program limited(int host, List<String> words) {
    return hasLimits() ? cgroup(host).running(words) : () -> new ProcessBuilder(words);
  }

  /** Returns the variables of a node on this host, except those that name its peers. */
  Map<String, String> environment(int host) {
    Map<String, String> environment = new HashMap<>(installation.isSmall() ? SMALL : Map.of());
    environment.put("CAIRN_CDS", "use");
    environment.put(
        "CAIRN_JAVA_OPTS",
        Hosts.JAVA_OPTIONS.stream()
            .filter(option -> !installation.isCold() || !option.contains("TieredStopAtLevel"))
            .collect(Collectors.joining(" ")));
    if (installation.heapMib() > 0 || (installation.isSmall() && installation.memoryMib() == 0)) {
      environment.put("CAIRN_HEAP", installation.actualHeapMib() + "m");
    }
    environment.put("CAIRN_SPLIT_KEYS", String.join(",", installation.splitKeys()));
    environment.put("CAIRN_INSECURE", "true"); // the load has no users
    if (installation.hasTls()) {
      environment.putAll(Certificates.newCertificate(host));
    }
    if (installation.nodes() == 1) {
      environment.put("CAIRN_ADVERTISE", Hosts.name(host) + ":" + Member.CLIENT_PORT);
    } else {
      environment.put("CAIRN_CLUSTER_NAME", "faults");
      if (installation.hasTls()) {
        environment.put("CAIRN_TLS_PEER_CA", Certificates.AUTHORITY.toString());
      }
    }
    return environment;
  }
}
