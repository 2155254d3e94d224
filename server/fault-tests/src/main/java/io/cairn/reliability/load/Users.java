package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Roles;
import io.cairn.replication.simulator.history.OperationRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** The users of one round, who make every kind of call and keep their histories. */
public final class Users {
  private static final int THREADS_OF_EACH = 4;

  private final Load load;
  private final CairnClient checker;
  private final Registers registers;
  private final Registers.Users ofRegisters;
  private final List<SingleNodeUser> ofOneNode;
  private final Writers writers;
  private final FeedMirror mirror;
  private final LockUsers locks;
  private final SessionReaders readers;
  private final Transfers transfers;
  private final Transfers overShards;
  private final ListAppends appends;
  private long checked;

  /** Starts their threads on a cluster that is well. */
  public Users(Load load, int round, boolean isBusy, Random random) {
    this.load = load;
    checker = load.patient();
    Clients clients = load.clients(isBusy);
    String name = String.format(Locale.ROOT, "-%05d", round);
    registers = new Registers(round, load.cluster().installation().homes().size(), new Recorder());
    transfers = new Transfers(clients, List.of(Keys.home(1) + "bank" + name), random);
    // Only registers lie between these accounts, so that a scan of them is short.
    overShards = new Transfers(clients, List.of("1}banks" + name, "2$banks" + name), random);
    appends =
        new ListAppends(
            clients, List.of(Keys.home(2) + "lists" + name, Keys.home(3) + "lists" + name), random);
    mirror = new FeedMirror(clients.all().get(1), registers);
    ofRegisters = registers.new Users(clients, THREADS_OF_EACH, random);
    ofOneNode =
        load.cluster().members().stream()
            .map(member ->
                new SingleNodeUser(
                    registers, member, new Random(random.nextLong()), clients.pace()))
            .toList();
    writers = new Writers(load, clients, isBusy, random);
    locks = new LockUsers(clients, Keys.home(2) + "lock" + name);
    readers = new SessionReaders(clients, Keys.home(3) + "session" + name);
  }

  /**
   * Ends the threads on a cluster that is well again, and returns the guarantees that were broken.
   */
  public List<String> check(Roles roles) throws InterruptedException {
    List<String> wrong = new ArrayList<>(readers.stop());
    ofRegisters.stop();
    for (SingleNodeUser user : ofOneNode) {
      user.stop();
    }
    writers.stop();
    wrong.addAll(transfers.check(checker));
    wrong.addAll(overShards.check(checker));
    wrong.addAll(appends.check(checker));
    wrong.addAll(locks.check(checker));
    // These reads are part of the history, so that a lost write fails the history's check.
    registers.keys().parallelStream().forEach(key -> registers.get(checker, 0, key, true));
    RoundCheck.Found found = RoundCheck.check(registers, load.cluster(), roles);
    checked = found.operations() + transfers.count() + overShards.count() + appends.count();
    wrong.addAll(found.lost());
    wrong.addAll(found.violations());
    wrong.addAll(mirror.check(found.content(), load.cluster()));
    mirror.close();
    wrong.addAll(load.ledger().wrongIn(checker));
    wrong.addAll(load.cold().wrongIn(checker));
    registers.ranges().forEach(range -> checker.clear(range.keys(), ConsistencyLevel.STRONG));
    callEachKind();
    return wrong;
  }

  /**
   * Throws if a kind of call fails on the healed cluster. The threads must tolerate failures, and
   * the history of a kind that never succeeds would break no guarantee.
   */
  private void callEachKind() {
    byte[] key = (Keys.home(3) + "each-kind").getBytes(UTF_8);
    checker.transact(tx -> {
      tx.get(key);
      tx.put(key, key);
      return key;
    });
    for (ConsistencyLevel level : ConsistencyLevel.values()) {
      checker.get(key, level);
    }
    for (ConsistencyLevel level : List.of(ConsistencyLevel.EVENTUAL, ConsistencyLevel.STRONG)) {
      checker.put(key, key, level);
      checker.delete(key, level);
    }
  }

  /** The number of STRONG operations and transactions that {@link #check} has put in order. */
  public long checked() {
    return checked;
  }

  public void writeHistory(Path file) throws IOException {
    Recorder recorder = registers.recorder();
    Files.write(
        file,
        recorder.operations().stream()
            .sorted(Comparator.comparingLong(OperationRecord::invokeTime))
            .map(operation -> operation + " version " + recorder.versionOrNull(operation))
            .toList());
  }
}
