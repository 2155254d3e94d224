package io.cairn.replication.simulator.elastic;

import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.simulator.Chance;
import io.cairn.replication.simulator.Timeline;
import io.cairn.replication.simulator.Transcript;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One run of a cluster whose shards and nodes change. Clients use keys all over the key space,
 * while shards are divided, moved and merged, and nodes join, leave and fail. Then the faults end,
 * and the cluster must come to rest with every key in its place.
 */
public final class ElasticSimulation {
  static final int TICK_MICROS = 50_000;

  /** The controller's address in the simulated network. A node's address is its id. */
  static final int CONTROLLER = 0;

  private static final int FOUNDERS = 3;

  /** The events that a run counts, so that a test can check that enough has happened. */
  public enum Event {
    WRITE,
    READ,
    SCAN,
    CRASH,
    DIVISION,
    MOVE,
    MERGE,
    MERGE_GIVEN_UP,
    KEY_COPIED,
    SNAPSHOT,
    EXPIRY
  }

  final Chance chance;
  final ElasticParts parts;
  final ReplicaOptions options;
  final Controller controller;
  final Ledger ledger = new Ledger(this);
  final List<Host> hosts = new ArrayList<>();

  private final Timeline timeline = new Timeline();
  private final Transcript transcript;

  private final Map<Event, Integer> counts = new EnumMap<>(Event.class);
  private final long[][] blockedUntilMicros;
  private final int lostPerMille;
  private final int latePerMille;
  private boolean hasFaults;

  public ElasticSimulation(long seed, ElasticParts parts, Transcript transcript) {

    this.parts = parts;
    this.transcript = transcript;
    chance = new Chance(seed);
    options =
        new ReplicaOptions(
            chance.between(130, 400),
            8_000,
            chance.between(1, 4),
            10,
            3,
            chance.between(5, chance.coin() ? 15 : 200),
            20_000,
            new ReplicaOptions.Replication(
                chance.between(5, 20),
                chance.between(1, 4),
                10,
                chance.between(2, 5),
                chance.between(2, 10),
                5_000,
                1_000,
                chance.between(10, 100)));
    lostPerMille = chance.maybe(1, 30);
    latePerMille = chance.maybe(1, 100);
    controller = new Controller(this);
    int nodes = chance.between(FOUNDERS, 5);
    blockedUntilMicros = new long[nodes + 1][nodes + 1];
    for (int id = 1; id <= nodes; id++) {
      hosts.add(new Host(this, id));
    }
  }

  /**
   * @throws AssertionError if a check fails
   */
  public Map<Event, Integer> run() {
    controller.start();
    hosts.subList(0, FOUNDERS).forEach(Host::start);
    runUntil(controller::maybeCreateShards);
    runToRest(List.of(Client.filling(this)));

    hasFaults = true;
    int faultsMicros = chance.between(5_000_000, 12_000_000);
    long end = nowMicros() + faultsMicros;
    hosts
        .subList(FOUNDERS, hosts.size())
        .forEach(host -> schedule(chance.between(1, faultsMicros), host::start));
    repeat(chance.between(500_000, 6_000_000), this::strike);
    repeat(chance.between(500_000, 3_000_000), controller::operate);
    List<Client> clients = new ArrayList<>();
    for (int id = chance.between(1, 4); id > 0; id--) {
      clients.add(Client.wandering(this, id));
    }
    clients.add(Client.reading(this));
    new Scanner(this).ask();
    runUntil(() -> nowMicros() >= end);

    hasFaults = false;
    log(() -> "faults end");
    controller.endFaults();
    hosts.forEach(Host::start);
    runToRest(clients);
    runToRest(List.of(Client.readingAll(this)));
    ledger.check();
    return counts;
  }

  private void runUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      timeline.handleOne();
    }
  }

  private void runToRest(List<Client> clients) {
    timeline.runToRest(
        timeline::handleOne,
        () ->
            clients.stream().allMatch(Client::isDone)
                ? ledger.whatIsMissingOrNull()
                : "clients still wait for answers");
  }

  // Faults

  boolean hasFaults() {
    return hasFaults;
  }

  private void repeat(int longestPauseMicros, Runnable action) {
    schedule(
        chance.between(1, longestPauseMicros),
        () -> {
          if (hasFaults) {
            action.run();
            repeat(longestPauseMicros, action);
          }
        });
  }

  /** Injects a fault. Some last so long that the node is replaced, or misses several changes. */
  void strike() {
    Host host = chance.pick(hosts);
    int micros = chance.between(10_000, chance.perMille(250) ? 8_000_000 : 1_000_000);
    switch (chance.between(1, 7)) {
      case 1, 2 -> host.crash(micros);
      case 3 -> hosts.forEach(each -> each.crash(chance.between(10_000, 500_000)));
      case 4 -> block(CONTROLLER, host.id, micros);
      case 5 -> block(host.id, chance.between(0, hosts.size()), micros);
      case 6 -> host.fillDisk(micros);
      default -> isolate(host.id, micros);
    }
  }

  void isolate(int nodeId, int micros) {
    for (int other = 0; other <= hosts.size(); other++) {
      block(nodeId, other, micros);
      block(other, nodeId, micros);
    }
  }

  private void block(int from, int to, int micros) {
    log(() -> "nothing passes from " + from + " to " + to + " for " + micros + " us");
    blockedUntilMicros[from][to] = nowMicros() + micros;
  }

  /** Returns how long a message or the work of a thread takes. */
  int delayMicros() {
    return hasFaults && chance.perMille(latePerMille)
        ? chance.between(1_000, 600_000)
        : chance.between(20, 1_000);
  }

  /**
   * Sends a message between two network addresses. It may get lost, arrive twice, or be overtaken.
   */
  void deliver(int from, int to, Runnable arrival) {
    if (!hasFaults || blockedUntilMicros[from][to] <= nowMicros()) {
      deliver(arrival);
      if (hasFaults && chance.perMille(lostPerMille)) {
        deliver(arrival);
      }
    }
  }

  /** Sends a message from or to a client. */
  void deliver(Runnable arrival) {
    if (!hasFaults || !chance.perMille(lostPerMille)) {
      schedule(delayMicros(), arrival);
    }
  }

  // For the parts

  Host host(int nodeId) {
    return hosts.get(nodeId - 1);
  }

  long nowMicros() {
    return timeline.nowMicros();
  }

  void schedule(long afterMicros, Runnable action) {
    timeline.schedule(afterMicros, action);
  }

  void count(Event event) {
    counts.merge(event, 1, Integer::sum);
  }

  void log(Supplier<String> text) {
    transcript.line(nowMicros(), text);
  }
}
