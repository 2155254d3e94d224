package io.cairn.replication.simulator.node;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A message from a client to a node. */
public sealed interface Request {
  /** Returns the key whose shard takes the request. */
  Key firstKey();

  /**
   * What a session read must see.
   *
   * @param maxStalenessMicros how old the data may be; 0 for any age
   */
  record Seen(Frontier frontier, long maxStalenessMicros) {
    List<Bound> within(KeySelection keys) {
      return frontier.within(keys).spans().stream().map(Frontier.Span::bound).toList();
    }

    long maxStalenessNanos() {
      return 1_000 * maxStalenessMicros;
    }
  }

  /**
   * A transaction, or a write that depends on the state of its key.
   *
   * @param scanned the values that the client's scans have found. Only the checks look at them.
   * @param lease that of the restore which sends it; 0 for none
   */
  record Run(Command command, WriteId id, Map<String, @Nullable Versioned> scanned, long lease)
      implements Request {
    public Run(Command command, WriteId id, Map<String, @Nullable Versioned> scanned) {
      this(command, id, scanned, 0);
    }

    @Override
    public Key firstKey() {
      return command.decidingKey();
    }
  }

  /** A put, a delete or a range delete without a condition. */
  record Write(byte[] operation, Consistency level, WriteId id) implements Request {
    @Override
    public Key firstKey() {
      return Operation.key(operation);
    }
  }

  /**
   * @param seen null unless it is a session read
   */
  record Get(String key, Consistency level, @Nullable Seen seen) implements Request {
    @Override
    public Key firstKey() {
      return Keys.key(key);
    }
  }

  /**
   * Reads as much of the range as the shard of its first key has.
   *
   * @param seen null unless it is a session read
   */
  record Scan(KeySelection.Range range, Consistency level, @Nullable Seen seen) implements Request {
    @Override
    public Key firstKey() {
      return range.start();
    }
  }
}
