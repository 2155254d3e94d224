package io.cairn.compare.servers;

import io.cairn.compare.process.Hosts;
import io.cairn.compare.process.Limits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** etcd with its defaults. Its log is fsynced before an entry is committed. */
public record EtcdStore(Installation installation) implements Store {
  /** The default quota is 2 GiB, and by default old revisions stay for ever. */
  private static final List<String> FOR_LARGE_DATA =
      List.of(
          "--quota-backend-bytes=" + (16L << 30),
          "--auto-compaction-mode=periodic",
          "--auto-compaction-retention=1m",
          "--snapshot-count=10000");

  @Override
  public String name() {
    return "etcd";
  }

  @Override
  public String version() throws IOException {
    return Installation.firstLine("etcd", "--version")
        + ", jetcd "
        + installation.libraryVersion(module(), "jetcd-core");
  }

  @Override
  public List<Server> start(Hosts hosts, Path directory, int nodes) throws IOException {
    List<Integer> ports = Ports.of(directory, 2 * nodes);
    List<String> members = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      members.add("node-" + i + "=" + url(ports.get(2 * i + 1)));
    }
    List<Server> servers = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      int port = ports.get(2 * i);
      String peer = url(ports.get(2 * i + 1));
      List<String> command =
          new ArrayList<>(
              List.of(
                  "etcd",
                  "--name=node-" + i,
                  "--data-dir=" + directory.resolve("node-" + i),
                  "--listen-client-urls=" + url(port),
                  "--advertise-client-urls=" + url(port),
                  "--listen-peer-urls=" + peer,
                  "--initial-advertise-peer-urls=" + peer,
                  "--initial-cluster=" + String.join(",", members)));
      if (hosts.limitsOrNull() != null) {
        command.addAll(FOR_LARGE_DATA);
      }
      servers.add(
          new Server(
              hosts.start("etcd " + i, command, directory.resolve("node-" + i)),
              Ports.endpoint(port)));
    }
    return servers;
  }

  /** Prepares the directory of a single node from a snapshot. From 3.6 on, etcdutl does that. */
  public void restore(Path snapshot, Path directory) throws IOException, InterruptedException {
    String peer = url(Ports.of(directory, 2).get(1));
    Installation.run(
        "sh",
        "-c",
        "exec \"$(command -v etcdutl || echo etcdctl)\" snapshot restore \"$@\"",
        "sh",
        snapshot.toString(),
        "--name=node-0",
        "--data-dir=" + directory.resolve("node-0"),
        "--initial-advertise-peer-urls=" + peer,
        "--initial-cluster=node-0=" + peer);
  }

  /** etcd keeps an index of all keys in its heap, and maps its whole database. */
  @Override
  public Limits limits(Limits asked) {
    return new Limits(0, asked.diskGib());
  }

  private static String url(int port) {
    return "http://" + Ports.endpoint(port);
  }

  @Override
  public String clientClass() {
    return "io.cairn.compare.etcd.EtcdTarget";
  }
}
