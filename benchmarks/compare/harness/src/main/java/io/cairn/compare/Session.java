package io.cairn.compare;

import io.cairn.compare.client.Measured;
import io.cairn.compare.client.Operation;
import io.cairn.compare.process.Children;
import io.cairn.compare.process.ClientProcess;
import io.cairn.compare.servers.Server;
import io.cairn.compare.servers.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A running store that began with an empty directory, and its clients. */
final class Session implements AutoCloseable {
  private static final int READY_SECONDS = 60;

  private final Children children;
  private final Store store;
  private final Path directory;
  private final List<Server> servers;
  private final Map<String, ClientProcess> clients = new LinkedHashMap<>();

  /** Starts the servers. */
  Session(Children children, Store store, Path directory, int nodes) throws IOException {
    this.children = children;
    this.store = store;
    this.directory = Files.createDirectories(directory);
    this.servers = store.start(children, directory, nodes);
  }

  List<Server> servers() {
    return servers;
  }

  /**
   * Returns the client process for this {@link Workload#variant}. The first call starts it and
   * waits for the servers.
   */
  ClientProcess client(String variant) throws IOException, InterruptedException {
    ClientProcess running = clients.get(variant);
    if (running != null) {
      return running;
    }
    String endpoints = servers.stream().map(Server::endpoint).collect(Collectors.joining(","));
    ClientProcess client =
        children.client(
            "the client of " + store.name(),
            store
                .installation()
                .java(store.module(), store.clientClass(), List.of(variant, endpoints)),
            directory.resolve("client-" + variant + ".log"));
    clients.put(variant, client);
    client.ask("ready " + READY_SECONDS);
    for (Server server : servers) {
      server.child().requireAlive();
    }
    if (clients.size() == 1) {
      store.prepare(servers);
    }
    return client;
  }

  /** Puts all keys of one data set. */
  void fill(String variant, int keyCount, int valueBytes) throws IOException, InterruptedException {
    client(variant).ask("fill " + keyCount + " " + valueBytes);
  }

  /** Puts the store under load, and measures until the last operation has ended. */
  Measured run(String variant, Operation operation, Work work, int keyCount, long windowMillis)
      throws IOException, InterruptedException {
    ClientProcess client = client(variant);

    String command =
        String.join(
            " ",
            "run",
            operation.name(),
            Integer.toString(work.inFlight()),
            Integer.toString(keyCount),
            Integer.toString(work.valueBytes()),
            Integer.toString(work.perSecond()),
            Long.toString(windowMillis));
    return Measured.parse(client.ask(command));
  }

  @Override
  public void close() {
    children.killAll();
    Directories.delete(directory);
  }
}
