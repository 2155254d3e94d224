package io.cairn.reliability.load;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.VersionedValue;
import io.cairn.replication.simulator.history.SerializabilityChecker;
import io.cairn.replication.simulator.history.SerializabilityChecker.Changes;
import io.cairn.replication.simulator.history.SerializabilityChecker.Transaction;
import io.cairn.replication.simulator.history.SeveralLogsChecker;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Threads that move money between accounts in transactions while faults occur. The sum must stay
 * the same, and the transactions must be strictly serializable.
 */
final class Transfers {
  private static final int ACCOUNTS = 6;
  private static final int MONEY = 100;
  private static final int MAX_ATTEMPTS = 20;
  private static final int MOVES_PER_SCAN = 8;

  private final List<String> accounts = new ArrayList<>();

  /** True if the accounts are in several shards. */
  private final boolean spread;

  /** The value that each version of an account had; no value is written twice. */
  private final Map<Version, String> values = new ConcurrentHashMap<>();

  private record Version(String account, long number) {}

  /** The transaction that wrote each value, by its number in {@link #transactions}. */
  private final Map<String, Integer> writers = new ConcurrentHashMap<>();

  private final AtomicLong written = new AtomicLong();

  private final ClientThreads threads;
  private final List<Transaction> transactions = Collections.synchronizedList(new ArrayList<>());
  private final List<String> violations = Collections.synchronizedList(new ArrayList<>());

  /**
   * @param prefixes those of the accounts, each for another shard
   */
  Transfers(Clients clients, List<String> prefixes, Random random) {
    spread = prefixes.size() > 1;
    for (int i = 0; i < ACCOUNTS; i++) {
      accounts.add(prefixes.get(i % prefixes.size()) + "/" + i);
    }
    Txn opening = new Txn();
    accounts.forEach(account -> opening.put(account, value(MONEY)));
    clients.all().get(0).txn(opening);
    threads =
        new ClientThreads(
            "transfers",
            clients,
            client -> {
              Random own = new Random(random.nextLong());
              return () -> move(client, own);
            });
  }

  /**
   * Makes one random transfer. After a fault its outcome is unknown, but either way no money may be
   * created or lost.
   */
  private void move(CairnClient client, Random random) {
    if (random.nextInt(MOVES_PER_SCAN) == 0) {
      scanAll(client, random.nextBoolean());
    }
    List<VersionedValue> balances = readAll(client);
    int from = random.nextInt(ACCOUNTS);
    int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    int amount = 1 + random.nextInt(10);
    String payer = accounts.get(from);
    String payee = accounts.get(to);
    String payerAfter = value(money(balances.get(from)) - amount);
    String payeeAfter = value(money(balances.get(to)) + amount);
    Txn transfer =
        new Txn()
            .ifVersion(payer, balances.get(from).version())
            .ifVersion(payee, balances.get(to).version())
            .put(payer, payerAfter)
            .put(payee, payeeAfter);
    long invoked = System.nanoTime();
    TxnResult result = client.txn(transfer);
    List<VersionedValue> seen =
        result.done() ? List.of(balances.get(from), balances.get(to)) : present(result.checked());
    if (!seen.isEmpty()) {
      int number = add(invoked, List.of(payer, payee), seen, result.versions());
      if (result.done()) {
        writers.put(payerAfter, number);
        writers.put(payeeAfter, number);
      }
    }
  }

  private static int money(VersionedValue balance) {
    return Integer.parseInt(balance.text().substring(0, balance.text().indexOf('/')));
  }

  private String value(int money) {
    return money + "/" + written.incrementAndGet();
  }

  private static List<VersionedValue> present(List<@Nullable VersionedValue> values) {
    List<VersionedValue> present = new ArrayList<>();
    for (VersionedValue value : values) {
      if (value != null) {
        present.add(value);
      }
    }
    return present;
  }

  /** Reads all accounts at one moment. */
  private List<VersionedValue> readAll(CairnClient client) {
    Txn read = new Txn();
    accounts.forEach(read::get);
    long invoked = System.nanoTime();
    return judged(invoked, present(client.txn(read).found()), "a transaction");
  }

  /**
   * Reads all accounts with a snapshot read. The history has it as a transaction that only reads.
   */
  private void scanAll(CairnClient client, boolean reverse) {
    KeyRange range =
        KeyRange.between(
            Collections.min(accounts).getBytes(StandardCharsets.UTF_8),
            (Collections.max(accounts) + "\0").getBytes(StandardCharsets.UTF_8));
    ScanOptions options = ScanOptions.in(range).atOneMoment();
    Map<Integer, VersionedValue> balances = new TreeMap<>();
    long invoked = System.nanoTime();
    try (CloseableIterator<KeyValue> scan = client.scan(reverse ? options.reversed() : options)) {
      scan.forEachRemaining(entry -> {
        int account = accounts.indexOf(new String(entry.key(), StandardCharsets.UTF_8));
        if (account >= 0) {
          balances.put(account, entry.value());
        }
      });
    }
    judged(invoked, List.copyOf(balances.values()), "a scan of one moment");
  }

  private List<VersionedValue> judged(long invoked, List<VersionedValue> balances, String reader) {
    int sum = balances.stream().mapToInt(Transfers::money).sum();
    if (balances.size() != ACCOUNTS || sum != ACCOUNTS * MONEY) {
      violations.add(
          "in "
              + reader
              + ", the accounts have "
              + sum
              + " together instead of "
              + ACCOUNTS * MONEY);
    }
    add(invoked, accounts, balances, List.of());
    return balances;
  }

  private int add(long invoked, List<String> keys, List<VersionedValue> read, List<Long> versions) {
    TreeMap<String, Long> reads = new TreeMap<>();
    for (int i = 0; i < keys.size(); i++) {
      reads.put(keys.get(i), read.get(i).version());
      values.put(new Version(keys.get(i), read.get(i).version()), read.get(i).text());
    }
    long place = versions.isEmpty() ? SerializabilityChecker.NOWHERE : versions.getFirst();
    synchronized (transactions) {
      transactions.add(new Transaction(invoked, System.nanoTime(), reads, place, versions.size()));
      return transactions.size() - 1;
    }
  }

  void stop() throws InterruptedException {
    threads.stop();
  }

  /** Ends the threads. Returns what was wrong. */
  List<String> check(CairnClient client) throws InterruptedException {
    stop();
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      try {
        readAll(client);
        break;
      } catch (CairnException fault) {
        if (attempt == MAX_ATTEMPTS) {
          violations.add("the accounts cannot be read: " + fault.getMessage());
        }
      }
    }
    String violation =
        spread
            ? violationOverShardsOrNull()
            : SerializabilityChecker.violationOrNull(changes(), transactions);
    if (violation != null) {
      violations.add(violation);
    }
    Txn closing = new Txn();
    accounts.forEach(closing::delete);
    client.txn(closing);
    return List.copyOf(violations);
  }

  /**
   * Returns the account writes that a client has seen. An unanswered transfer is included if its
   * write was read; otherwise it does not affect the check.
   */
  private Changes changes() {
    Changes changes = new Changes();
    for (Transaction transaction : transactions) {
      transaction.reads().forEach((key, version) -> changes.add(key, version, true));
      for (int i = 1; i < transaction.writes(); i++) {
        changes.join(transaction.place() + i);
      }
    }
    return changes;
  }

  /**
   * Checks serializability across shards. Uses only the order of each account's versions, and the
   * writers of the versions that were read.
   */
  private @Nullable String violationOverShardsOrNull() {
    int others = transactions.size();
    Map<String, List<SeveralLogsChecker.Change>> changes = new TreeMap<>();
    List<Version> known = new ArrayList<>(values.keySet());
    known.sort(Comparator.comparingLong(Version::number));
    for (Version version : known) {
      Integer writer = writers.get(values.get(version));
      changes
          .computeIfAbsent(version.account, account -> new ArrayList<>())
          .add(
              new SeveralLogsChecker.Change(
                  version.number, true, writer == null ? others++ : writer));
    }
    return SeveralLogsChecker.violationOrNull(
        changes,
        transactions.stream()
            .map(each ->
                new SeveralLogsChecker.Transaction(
                    each.invokeTime(), each.returnTime(), each.reads()))
            .toList(),
        others);
  }

  int count() {
    return transactions.size();
  }
}
