package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.check.Ledger;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.Request;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * An operator who repeats a restore again and again, while the earlier ones still crawl on and
 * never ask whether they have lost their leases. An application writes the same keys meanwhile.
 */
public final class Restores {
  private static final List<String> KEYS = List.of("a", "h");
  private static final long NO_LEASE = 0;
  private static final int ANSWER_MICROS = 1_000_000;

  /**
   * A value that was sent.
   *
   * @param lease that of its restore, if it has one
   * @param newestLease that of the newest restore which had been allowed to write by then
   */
  private record Sent(long lease, long newestLease) {}

  private final Cluster cluster;
  private final Nemesis nemesis;
  private final World world;
  private final Chance chance;
  private final Map<String, Sent> sent = new HashMap<>();
  private long newestLease;

  public Restores(Cluster cluster, Nemesis nemesis) {
    this.nemesis = nemesis;
    this.cluster = cluster;
    world = cluster.world;
    chance = world.chance;
  }

  public void start() {
    new Writer(NO_LEASE).writeSoon();
    begin(1);
  }

  /** Often a leader misses the note of the new restore. */
  private void repeat(long lease) {
    if (!world.isLiveness() && chance.coin()) {
      nemesis.cutLeaderOffFromPeers(chance.between(500_000, 5_000_000));
    }
    begin(lease);
  }

  /** Asks one node after the other for the lease, until the restore is under way. */
  private void begin(long lease) {
    if (world.isLiveness() || newestLease >= lease) {
      return;
    }
    world.schedule(ANSWER_MICROS, () -> begin(lease));
    chance
        .pick(cluster.nodes())
        .run(process -> process.notes().grant(lease, millis -> onGranted(lease, millis), () -> {}));
  }

  private void onGranted(long lease, int revocationMillis) {
    world.schedule(
        1_000L * cluster.parts.revocationMillis(revocationMillis),
        () -> {
          if (newestLease < lease) {
            world.log(() -> "restore " + lease + " begins to write");
            world.countIf(newestLease != NO_LEASE, Event.LEASES_REVOKED);
            newestLease = lease;
            new Writer(lease).writeSoon();
            world.schedule(chance.between(100_000, 1_500_000), () -> repeat(lease + 1));
          }
        });
  }

  /** Fails if a restore has overwritten a value that was sent after a later restore had begun. */
  public void check() {
    for (String key : KEYS) {
      long newest = NO_LEASE;
      for (Ledger.Change change : cluster.truth.ledger.of(key).values()) {
        Versioned value = change.value();
        Sent write = value == null ? null : sent.get(value.value());
        if (write != null) {
          Failure.require(
              write.lease == NO_LEASE || write.lease >= newest,
              "a revoked restore has undone a newer write: restore {}, after restore {} had begun",
              write.lease,
              newest);
          newest = Math.max(newest, write.newestLease);
        }
      }
    }
  }

  /** A restore, or without a lease the application. */
  private final class Writer {
    private final long lease;
    private final Caller caller;
    private final ClientHistory history;

    Writer(long lease) {
      this.lease = lease;
      caller = new Caller(cluster, 400 + lease, false);
      history = new ClientHistory(cluster.truth, caller.id);
    }

    void writeSoon() {
      // The operator kills a restore when it has been repeated twice.
      if (!world.isLiveness() && (lease == NO_LEASE || lease >= newestLease - 1)) {
        world.schedule(chance.between(1_000, 200_000), this::write);
      }
    }

    private void write() {
      String key = chance.pick(KEYS);
      String value = "r" + lease + "." + caller.nextSequence();
      sent.put(value, new Sent(lease, newestLease));
      history.begin(key, Action.write(value), Consistency.STRONG);
      Command command =
          new Command(
              List.of(), List.of(), List.of(Command.Write.put(Keys.key(key), Keys.key(value), 0)));
      caller.write(
          caller.id,
          id -> new Request.Run(command, id, Map.of(), lease),
          (response, maybeApplied) -> {
            Reply.Answer answer = response == null ? null : response.answer();
            if (response != null && answer != null && answer.done()) {
              world.countIf(lease != NO_LEASE, Event.RESTORED_WRITES);
              history.onWritten(response, key, answer.versions(command).get(0));
            } else {
              history.giveUp(maybeApplied || (response != null && answer == null));
            }
            writeSoon();
          });
    }
  }
}
