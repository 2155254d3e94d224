package io.cairn.compare;

import io.cairn.compare.client.Dataset;
import io.cairn.compare.client.Measured;
import io.cairn.compare.client.Operation;
import io.cairn.compare.process.Activity;
import io.cairn.compare.process.Children;
import io.cairn.compare.process.ClientProcess;
import io.cairn.compare.process.Hosts;
import io.cairn.compare.process.Limits;
import io.cairn.compare.servers.Installation;
import io.cairn.compare.servers.Server;
import io.cairn.compare.servers.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A running store and its clients. */
final class Session implements AutoCloseable {
  private static final int READY_SECONDS = 600;
  private static final int STOP_SECONDS = 30;

  /** The time in which nodes elect again, because their timeouts have expired during a pause. */
  private static final long RESUME_MILLIS = 4_000;

  private final Children children;
  private final Store store;
  private final Path directory;
  private final Hosts hosts;
  private final List<Server> servers;
  private final Map<String, ClientProcess> clients = new ConcurrentHashMap<>();
  private boolean isPaused;

  /**
   * Starts the servers.
   *
   * @param limits null for an empty directory that is deleted at the end, and no limits
   */
  Session(Children children, Store store, Path directory, int nodes, @Nullable Limits limits)
      throws IOException {
    this.children = children;
    this.store = store;
    this.directory = Files.createDirectories(directory);
    this.hosts = new Hosts(children, limits == null ? null : store.limits(limits));
    this.servers = store.start(hosts, directory, nodes);
    if (limits != null) {
      // A client could wait for ever for a node that has run out of memory.
      for (ProcessHandle node : processes()) {
        var _ = node.onExit().thenRun(this::killClients);
      }
    }
  }

  private void killClients() {
    clients.values().forEach(client -> client.child().kill());
  }

  List<ProcessHandle> processes() {
    return servers.stream().map(server -> server.child().handle()).toList();
  }

  Hosts hosts() {
    return hosts;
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
    for (Server server : servers) {
      server.awaitListening(READY_SECONDS);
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
    ask(client, "ready " + READY_SECONDS);
    if (clients.size() == 1) {
      store.prepare(servers);
    }
    return client;
  }

  /** Sends a command. If a server has ended, that is the failure to report. */
  private String ask(ClientProcess client, String command)
      throws IOException, InterruptedException {
    return ask(client, command, 0);
  }

  private String ask(ClientProcess client, String command, long workMillis)
      throws IOException, InterruptedException {
    try {
      return client.ask(command, workMillis);
    } finally {
      for (Server server : servers) {
        server.child().requireAlive();
      }
    }
  }

  /** Puts a part of a large data set, in key order. */
  void load(Dataset data, int from, int to) throws IOException, InterruptedException {
    ask(client(""), "load " + data.toWord() + " " + from + " " + to);
  }

  /** Puts all keys of one data set. */
  void fill(String variant, int keyCount, int valueBytes) throws IOException, InterruptedException {
    client(variant).ask("fill " + keyCount + " " + valueBytes);
  }

  /** Puts the store under load, and measures until the last operation has ended. */
  Measured run(String variant, Operation operation, Work work, Dataset data, long windowMillis)
      throws IOException, InterruptedException {
    ClientProcess client = client(variant);

    String command =
        String.join(
            " ",
            "run",
            operation.name(),
            Integer.toString(work.inFlight()),
            data.toWord(),
            Integer.toString(work.perSecond()),
            Integer.toString(work.hotKeys()),
            Long.toString(windowMillis));
    return Measured.parse(ask(client, command, windowMillis));
  }

  /** Freezes servers and clients, because even their heartbeats would slow down another store. */
  void pause() throws IOException, InterruptedException {
    signal("STOP");
    isPaused = true;
  }

  /** Undoes a pause, and waits until the servers have found each other again. */
  void resume() throws IOException, InterruptedException {
    if (isPaused) {
      signal("CONT");
      isPaused = false;
      Thread.sleep(RESUME_MILLIS);
      Activity.awaitRest(processes());
      for (ClientProcess client : clients.values()) {
        ask(client, "ready " + READY_SECONDS);
      }
    }
  }

  private void signal(String name) throws IOException, InterruptedException {
    StringBuilder command = new StringBuilder("kill -" + name);
    servers.forEach(server -> command.append(' ').append(server.child().pid()));
    clients.values().forEach(client -> command.append(' ').append(client.child().pid()));
    Installation.run("sh", "-c", command.toString());
  }

  /** Lets the servers shut down in order, so that a profiler can write its recording. */
  void stop() throws IOException, InterruptedException {
    resume();
    processes().forEach(ProcessHandle::destroy);
    CompletableFuture.allOf(
            processes().stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, STOP_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  @Override
  public void close() {
    children.killAll();
    if (hosts.limitsOrNull() == null) {
      Directories.delete(directory);
    }
  }
}
