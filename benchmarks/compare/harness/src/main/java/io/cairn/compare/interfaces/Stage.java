package io.cairn.compare.interfaces;

import io.cairn.compare.Directories;
import io.cairn.compare.client.Dataset;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.interfaces.Cluster.Product;
import io.cairn.compare.process.Children;
import io.cairn.compare.process.ClientProcess;
import io.cairn.compare.process.Hosts;
import io.cairn.compare.servers.CairnStore;
import io.cairn.compare.servers.EtcdStore;
import io.cairn.compare.servers.Installation;
import io.cairn.compare.servers.RedisStore;
import io.cairn.compare.servers.Server;
import io.cairn.compare.servers.Store;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The servers and drivers of a run. Each starts when a contender first needs it. */
final class Stage {
  private static final int READY_SECONDS = 120;

  private record Running(
      Path directory,
      List<Server> servers,
      Map<Driver, ClientProcess> clients,
      Set<Dataset> filled) {}

  private final Installation installation;
  private final Children children;
  private final Map<Cluster, Running> clusters = new HashMap<>();
  private final Set<String> versions = new TreeSet<>();
  private final Set<String> done = new HashSet<>();
  private int startedNodes;

  Stage(Installation installation, Children children) {
    this.installation = installation;
    this.children = children;
  }

  boolean isShuttingDown() {
    return children.isClosed();
  }

  Installation installation() {
    return installation;
  }

  /** Returns how many nodes of Cairn have been started, each of which needs a long warm-up. */
  int startedNodes() {
    return startedNodes;
  }

  /** Returns the versions of all that has run. */
  Set<String> versions() {
    return versions;
  }

  /** Returns an empty folder, which is deleted at the end of the run. */
  Path newFolder() throws IOException {
    return Files.createTempDirectory(installation.temporary(), "side-");
  }

  /** Runs a step unless the one of this name has succeeded before. */
  void once(String name, Step step) throws IOException, InterruptedException {
    if (!done.contains(name)) {
      step.run();
      done.add(name);
    }
  }

  /**
   * Returns the command {@code cairn}, with the AOT caches that an installed one has.
   *
   * @param distribution that of another build; null for this one
   */
  Path launcher(@Nullable Path distribution) throws IOException, InterruptedException {
    Path launcher =
        Objects.requireNonNullElse(distribution, installation.cairn()).resolve("bin/cairn");
    once(
        launcher.toString(),
        () -> {
          String mode = "off".equals(System.getenv("CAIRN_CDS")) ? "off" : "wait";
          String version =
              Installation.run("env", "CAIRN_CDS=" + mode, launcher.toString(), "version");
          if (distribution != null) {
            versions.add("the other checkout is " + version.lines().findFirst().orElse("?"));
          }
        });
    return launcher;
  }

  List<ProcessHandle> processes(Cluster cluster) throws IOException, InterruptedException {
    return running(cluster).servers.stream().map(server -> server.child().handle()).toList();
  }

  String endpoints(Cluster cluster) throws IOException, InterruptedException {
    return running(cluster).servers.stream().map(Server::endpoint).collect(Collectors.joining(","));
  }

  private Running running(Cluster cluster) throws IOException, InterruptedException {
    Running running = clusters.get(cluster);
    if (running == null) {
      Path directory = newFolder();
      running =
          new Running(directory, new ArrayList<>(), new EnumMap<>(Driver.class), new HashSet<>());
      clusters.put(cluster, running);
      if (cluster.nodes() > 0) {
        Store store = store(cluster);
        versions.add(store.version());
        running.servers.addAll(start(store, directory, cluster.nodes()));
      }
      if (cluster.product() == Product.CAIRN || cluster.product() == Product.EMBEDDED) {
        startedNodes += Math.max(1, cluster.nodes());
      }
    }
    return running;
  }

  /** Starts servers, and waits until they listen. */
  List<Server> start(Store store, Path directory, int nodes)
      throws IOException, InterruptedException {
    List<Server> servers = store.start(new Hosts(children, null), directory, nodes);
    for (Server server : servers) {
      server.awaitListening(READY_SECONDS);
    }
    return servers;
  }

  private Store store(Cluster cluster) throws IOException, InterruptedException {
    List<String> tls = List.of();
    if (cluster.hasTls()) {
      Path keys = certificates();
      String certificate = keys.resolve("node.crt").toString();
      String key = keys.resolve("node.key").toString();
      tls =
          cluster.product() == Product.CAIRN
              ? List.of("tls.certificate=" + certificate, "tls.key=" + key)
              : List.of("tls-cert-file " + certificate, "tls-key-file " + key);
    }
    return switch (cluster.product()) {
      case CAIRN -> new CairnStore(installation, false, 0, List.of(), tls);
      case VALKEY -> new RedisStore(installation, "Valkey", tls);
      case ETCD -> new EtcdStore(installation);
      case EMBEDDED, ROCKSDB -> throw new IllegalArgumentException(cluster + " has no servers");
    };
  }

  /** Returns the folder of a certificate authority, and of a certificate for the loopback. */
  private Path certificates() throws IOException, InterruptedException {
    Path folder = installation.temporary().resolve("certificates");
    if (!Files.exists(folder)) {
      Installation.run(
          "sh",
          "-ec",
          """
          mkdir "$0" && cd "$0"
          new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
          $new -subj /CN=ca -keyout ca.key -out ca.crt -addext keyUsage=critical,keyCertSign
          $new -subj /CN=node -keyout node.key -out node.crt -CA ca.crt -CAkey ca.key \
            -addext basicConstraints=CA:false -addext subjectAltName=IP:127.0.0.1
          """,
          folder.toString());
    }
    return folder;
  }

  /** Returns the driver's process for this cluster, once that answers. */
  ClientProcess client(Driver driver, Cluster cluster) throws IOException, InterruptedException {
    Running running = running(cluster);
    ClientProcess client = running.clients.get(driver);
    if (client == null || !client.child().handle().isAlive()) {
      client =
          children.client(
              "the %s driver of %s".formatted(driver.label, cluster.product().label),
              command(driver, cluster),
              running.directory.resolve(driver + ".log"));
      running.clients.put(driver, client);
      client.ask("ready " + READY_SECONDS);
      versions.add(client.ask("version"));
    }
    return client;
  }

  private List<String> command(Driver driver, Cluster cluster)
      throws IOException, InterruptedException {
    String product = cluster.product().id();
    if (cluster.nodes() == 0) {
      return installation.java(
          "embedded",
          "io.cairn.compare.embedded.EmbeddedTarget",
          List.of(product, newFolder().toString()));
    }
    String variant = cluster.hasTls() ? "tls=" + certificates().resolve("ca.crt") : "";
    String endpoints = endpoints(cluster);
    String data = installation.temporary().toString();
    String script =
        installation
            .home()
            .resolve(driver == Driver.NODE ? "drivers/driver.ts" : "drivers/driver.py")
            .toString();
    Store store = store(cluster);
    return switch (driver) {
      case JAVA ->
          installation.java(store.module(), store.clientClass(), List.of(variant, endpoints));
      case SPRING ->
          installation.java(
              "spring", "io.cairn.compare.spring.SpringTarget", List.of(product, endpoints));
      case NODE -> List.of("node", script, product, variant, endpoints, data);
      case PYTHON -> List.of("python3", script, product, variant, endpoints, data, "threads");
      case ASYNCIO -> List.of("python3", script, product, variant, endpoints, data, "asyncio");
    };
  }

  /**
   * Puts the data into the cluster once. The drivers that are not written in Java read it from a
   * file, in which each key is followed by its value.
   */
  void fill(Cluster cluster, Dataset data) throws IOException, InterruptedException {
    Running running = running(cluster);
    if (running.filled.contains(data)) {
      return;
    }
    ClientProcess client = client(Driver.JAVA, cluster);
    client.ask("fill " + data.size() + " " + data.valueBytes());
    running.filled.add(data);
    Path file = installation.temporary().resolve(data.toWord());
    if (!Files.exists(file)) {
      try (OutputStream output = Files.newOutputStream(file)) {
        for (Entry entry : Entries.of(data).all()) {
          output.write(entry.key());
          output.write(entry.value());
        }
      }
    }
  }

  /** Ends a group. Only the shared servers stay, with their warm Java drivers. */
  void clear() {
    clusters.forEach((cluster, running) -> {
      for (Driver driver : List.copyOf(running.clients.keySet())) {
        if (driver != Driver.JAVA || !cluster.isShared()) {
          Objects.requireNonNull(running.clients.remove(driver)).child().kill();
        }
      }
      if (!cluster.isShared()) {
        running.servers.forEach(server -> server.child().kill());
        Directories.delete(running.directory);
      }
    });
    clusters.keySet().removeIf(cluster -> !cluster.isShared());
  }
}
