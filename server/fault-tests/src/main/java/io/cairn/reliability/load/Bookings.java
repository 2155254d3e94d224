package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.reliability.bed.Keys;
import io.cairn.rig.Waits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Transfers between accounts in several shards, each with a receipt under a key of its own. The
 * receipts in a copy of the keys show which moment it is of, and what each account must have.
 */
public final class Bookings {
  private static final String FIRST = Keys.BOOKINGS;

  /** Splits at these keys put the accounts into three shards. */
  public static final List<String> SPLIT_KEYS = List.of(FIRST + 2, FIRST + 4);

  private static final int ACCOUNTS = 6;
  private static final long NEVER = Long.MAX_VALUE;

  /** Its times are those of the wall clock, as in a backup. */
  private record Booking(String payer, String payee, int amount, long begun, long confirmed) {}

  private final Map<String, Booking> byReceipt = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final ClientThreads threads;

  public Bookings(Clients clients, Random random) {
    threads =
        new ClientThreads(
            "bookings",
            clients,
            client -> {
              Random own = new Random(random.nextLong());
              return () -> book(client, own);
            });
  }

  /** Deletes the accounts and receipts of earlier bookings. Returns false if that has failed. */
  public static boolean tryClear(CairnClient client) {
    try {
      client.clear(KeyRange.prefix(FIRST.getBytes(UTF_8)), ConsistencyLevel.STRONG);
      return true;
    } catch (CairnException notNow) {
      return false;
    }
  }

  private void book(CairnClient client, Random random) {
    Waits.pauseMillis(random.nextInt(40));
    int from = random.nextInt(ACCOUNTS);
    String payer = FIRST + from;
    String payee = FIRST + (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    String receipt = FIRST + random.nextInt(ACCOUNTS) + "/" + numbers.incrementAndGet();
    int amount = 1 + random.nextInt(1_000);
    long begun = System.currentTimeMillis();
    byReceipt.put(receipt, new Booking(payer, payee, amount, begun, NEVER));
    if (client
        .txn(new Txn().increment(payer, -amount).increment(payee, amount).put(receipt, ""))
        .done()) {
      byReceipt.put(receipt, new Booking(payer, payee, amount, begun, System.currentTimeMillis()));
    }
  }

  public void stop() throws InterruptedException {
    threads.stop();
  }

  public long confirmed() {
    return byReceipt.values().stream().filter(booking -> booking.confirmed != NEVER).count();
  }

  /** Returns what is wrong with a copy that must be of one moment between two times. */
  public List<String> check(CairnClient copy, long earliestMillis, long latestMillis) {
    Map<String, String> found = new HashMap<>();
    KeyRange own = KeyRange.prefix(FIRST.getBytes(UTF_8));
    try (CloseableIterator<KeyValue> all = copy.scan(ScanOptions.in(own))) {
      all.forEachRemaining(
          entry -> found.put(new String(entry.key(), UTF_8), entry.value().text()));
    }
    Map<String, Long> balances = new HashMap<>();
    long lastBegun = 0;
    long firstLacking = NEVER;
    for (Map.Entry<String, Booking> each : byReceipt.entrySet()) {
      Booking booking = each.getValue();
      if (found.containsKey(each.getKey())) {
        balances.merge(booking.payer, (long) -booking.amount, Long::sum);
        balances.merge(booking.payee, (long) booking.amount, Long::sum);
        lastBegun = Math.max(lastBegun, booking.begun);
      } else {
        firstLacking = Math.min(firstLacking, booking.confirmed);
      }
    }
    List<String> wrong = new ArrayList<>();
    for (int i = 0; i < ACCOUNTS; i++) {
      long has = Long.parseLong(found.getOrDefault(FIRST + i, "0"));
      long due = balances.getOrDefault(FIRST + i, 0L);
      if (has != due) {
        wrong.add("account " + i + " has " + has + ", but its receipts make " + due);
      }
    }
    long moment = Math.max(earliestMillis, lastBegun);
    if (firstLacking < moment) {
      wrong.add(
          "it lacks a transfer confirmed " + (moment - firstLacking) + " ms before its moment");
    }
    if (lastBegun > latestMillis) {
      wrong.add("it has a transfer begun " + (lastBegun - latestMillis) + " ms after its time");
    }
    return wrong;
  }
}
