package io.cairn.compare.servers;

import io.cairn.compare.process.Hosts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Redis or Valkey with an append-only file that is fsynced before each answer, on replicas too. The
 * first server is the master. Snapshots are off, because they would cost time and add no safety.
 *
 * @param product "Redis" or "Valkey"
 * @param tls the lines that name the certificate and its key; none for plain text
 */
public record RedisStore(Installation installation, String product, List<String> tls)
    implements Store {

  public RedisStore(Installation installation, String product) {
    this(installation, product, List.of());
  }

  @Override
  public String name() {
    return product.toLowerCase(Locale.ROOT);
  }

  @Override
  public String module() {
    return "redis";
  }

  @Override
  public String version() throws IOException {
    String version =
        Installation.firstLine(name() + "-server", "--version").replaceAll(".* v=(\\S+) .*", "$1");
    return product
        + " "
        + version
        + ", Lettuce "
        + installation.libraryVersion(module(), "lettuce-core");
  }

  @Override
  public List<Server> start(Hosts hosts, Path directory, int nodes) throws IOException {
    List<Integer> ports = Ports.of(directory, nodes);
    List<Server> servers = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      Path data = Files.createDirectories(directory.resolve("node-" + i));
      List<String> lines = new ArrayList<>();
      lines.add("bind " + Ports.HOST);
      if (tls.isEmpty()) {
        lines.add("port " + ports.get(i));
      } else {
        lines.addAll(List.of("port 0", "tls-port " + ports.get(i), "tls-auth-clients no"));
        lines.addAll(tls);
      }
      lines.add("dir " + data);
      lines.add("appendonly yes");
      lines.add("appendfsync always");
      lines.add("save \"\"");
      // The time that the master waits for further replicas before it sends its data. That wait is
      // not part of any measurement.
      lines.add("repl-diskless-sync-delay 0");
      if (i > 0) {
        lines.add("replicaof " + Ports.HOST + " " + ports.get(0));
      } else if (nodes > 1) {
        lines.add("min-replicas-to-write " + (nodes - 1));
      }
      Path config = directory.resolve("node-" + i + ".conf");
      Files.write(config, lines);
      servers.add(
          new Server(
              hosts.start(name() + " " + i, List.of(name() + "-server", config.toString()), data),
              Ports.endpoint(ports.get(i))));
    }
    return servers;
  }

  @Override
  public String clientClass() {
    return "io.cairn.compare.redis.RedisTarget";
  }
}
