package io.cairn.replication.simulator.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Machine;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The log and the store of a replica, as its change feeds see them. A planted bug may override its
 * methods.
 */
public class SimulatedFeedSource implements FeedSource {
  private final Machine machine;
  private final SimulatedLog log;
  private final SimulatedStore store;

  SimulatedFeedSource(Machine machine, SimulatedLog log, SimulatedStore store) {
    this.machine = machine;
    this.log = log;
    this.store = store;
  }

  /** Copy constructor, for a subclass that plants a bug. */
  public SimulatedFeedSource(SimulatedFeedSource real) {
    this(real.machine, real.log, real.store);
  }

  /** Returns the durable end offset of this replica's log. */
  public long logEndOffset() {
    return log.durableEndOffset();
  }

  @Override
  public long highWatermark() {
    return machine.highWatermark();
  }

  @Override
  public List<EpochStart> epochHistory() {
    return log.epochHistory();
  }

  @Override
  public ReplicaLog.Reader read(long fromOffset) {
    return log.read(fromOffset);
  }

  @Override
  public Copy copy(KeySelection.Range range) {
    String start = Keys.text(range.start());
    String end = Keys.text(range.end());
    TreeMap<String, Versioned> entries = new TreeMap<>(SimulatedStore.keysOf(store.entries()));
    return new Entries(
        (end.isEmpty() ? entries.tailMap(start, true) : entries.subMap(start, end))
            .entrySet()
            .iterator(),
        store.appliedOffset());
  }

  /** A snapshot of the store. */
  public static final class Entries implements Copy {
    private final Iterator<Map.Entry<String, Versioned>> entries;
    private final long appliedOffset;
    private Map.@Nullable Entry<String, Versioned> current;

    public Entries(Iterator<Map.Entry<String, Versioned>> entries, long appliedOffset) {
      this.entries = entries;
      this.appliedOffset = appliedOffset;
    }

    public Iterator<Map.Entry<String, Versioned>> entries() {
      return entries;
    }

    @Override
    public long appliedOffset() {
      return appliedOffset;
    }

    @Override
    public boolean next() {
      current = entries.hasNext() ? entries.next() : null;
      return current != null;
    }

    Map.Entry<String, Versioned> entry() {
      return Invariant.checkPresent(current, "a copy stands on an entry");
    }

    @Override
    public byte[] key() {
      return entry().getKey().getBytes(UTF_8);
    }

    @Override
    public void close() {}
  }
}
