package io.cairn.replication.simulator.elastic;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.Chance;
import io.cairn.replication.simulator.Failure;
import java.util.ArrayList;
import java.util.List;

/**
 * A client that scans all keys again and again, shard by shard, at any replica. Each scan must find
 * every constant key (a key that always exists) once, and in key order.
 */
final class Scanner {
  private static final List<String> EXPECTED =
      Client.LETTERS.stream().map(letter -> letter + Client.CONSTANT).toList();

  private final ElasticSimulation simulation;
  private final Chance chance;
  private final List<String> found = new ArrayList<>();
  private ClusterMetadata map;

  /** The first key that the present scan has not looked at. */
  private Key from = Key.EMPTY;

  Scanner(ElasticSimulation simulation) {
    this.simulation = simulation;
    chance = simulation.chance;
    map = simulation.controller.metadata();
  }

  /** Asks a node for the next keys. The node chooses the shard by its own copy of the metadata. */
  void ask() {
    map = chance.perMille(100) ? simulation.controller.metadata() : map;
    Host host = simulation.host(chance.pick(Controller.ownerOf(map, from).replicas()));
    ClusterMetadata table = host.table();
    HostedReplica replica = host.ownerOrNull(from);
    if (replica == null || !simulation.parts.mayRead(replica.status(), Consistency.EVENTUAL)) {
      later(this::ask);
      return;
    }
    Key end = table.endOf(Controller.ownerOf(table, from));
    later(
        () -> {
          look(host, replica, end);
          later(this::ask);
        });
  }

  private void look(Host host, HostedReplica replica, Key end) {
    KeySelection part = KeySelection.of(List.of(new KeySelection.Range(from, end)));
    ShardMetadata shard = host.table().shards().get(replica.shard);
    if (shard == null
        || host.replicaOrNull(replica.shard) != replica
        || !simulation.parts.stillHasAll(host.table().keysOf(shard), part)) {
      return;
    }
    EXPECTED.stream()
        .filter(key -> part.contains(Client.key(key)) && replica.has(key))
        .forEach(found::add);
    from = simulation.parts.continuation(end, map.endOf(Controller.ownerOf(map, from)));
    if (from.length() == 0) {
      if (!found.equals(EXPECTED)) {
        throw new Failure("a scan has missed or repeated a key: " + found);
      }
      simulation.count(ElasticSimulation.Event.SCAN);
      found.clear();
    }
  }

  private void later(Runnable step) {
    simulation.schedule(
        chance.between(20, chance.perMille(100) ? 300_000 : 20_000),
        () -> {
          if (simulation.hasFaults()) {
            step.run();
          }
        });
  }
}
