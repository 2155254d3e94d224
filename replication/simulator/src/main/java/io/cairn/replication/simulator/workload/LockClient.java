package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.simulator.check.ExpiryTruth;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.Request;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Takes a lock again and again, as the product's client does: it puts a key with a time to live if
 * the key is absent. Fails if two clients may rely on the lock at once.
 */
public final class LockClient {
  private static final Key KEY = Keys.key(Keys.LOCK);

  private final World world;
  private final ExpiryTruth expiries;
  private final Caller caller;

  /**
   * The values of the holders that have not begun to release the lock. All lock clients share it.
   */
  private final List<String> holders;

  public LockClient(Cluster cluster, long id, List<String> holders) {
    this.holders = holders;
    world = cluster.world;
    expiries = cluster.truth.expiries;
    caller = new Caller(cluster, id, false);
  }

  public void takeSoon() {
    if (!world.isLiveness()) {
      world.schedule(world.chance.between(10_000, 600_000), this::take);
    }
  }

  private void take() {
    String value = "l" + caller.id + "." + caller.nextSequence();
    int ttlMillis = world.chance.between(300, 5_000);
    expiries.onSent(value, ttlMillis);
    run(
        Command.Check.absent(KEY),
        Command.Write.put(KEY, Keys.key(value), ttlMillis),
        taken -> {
          if (taken) {
            hold(value);
          } else {
            takeSoon();
          }
        });
  }

  private void hold(String value) {
    world.count(Event.LOCKS_TAKEN);
    holders.add(value);
    if (holders.stream().filter(expiries::isCertainlyAlive).count() > 1) {
      throw new Failure("two clients hold one lock: " + holders);
    }
    world.schedule(
        world.chance.between(1_000, 3_000_000),
        () -> {
          holders.remove(value);
          caller.nextSequence();
          run(
              Command.Check.value(KEY, Keys.key(value)),
              Command.Write.delete(KEY),
              released -> takeSoon());
        });
  }

  private void run(Command.Check check, Command.Write write, Consumer<Boolean> done) {
    Command command = new Command(List.of(check), List.of(), List.of(write));
    caller.write(
        caller.id,
        id -> new Request.Run(command, id, Map.of()),
        (response, maybeApplied) -> {
          Reply.Answer answer = response == null ? null : response.answer();
          done.accept(answer != null && answer.done());
        });
  }
}
