package io.cairn.compare.etcd;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.compare.client.Contention;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.cairn.compare.client.Watchers;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** The features of etcd that Valkey lacks: ordered scans, fair locks and watches. */
final class EtcdFeatures {
  /** Longer than a run, so that no lease needs to be renewed. */
  private static final long LEASE_SECONDS = 7_200;

  private static final long WAIT_SECONDS = 60;

  private final Client client;
  private final Supplier<Client> connect;
  private final List<Client> competitors = new ArrayList<>();

  /** One for each thread, which uses it for all its locks, like a session of etcd's Go client. */
  private final List<Long> leases = new ArrayList<>();

  EtcdFeatures(Client client, Supplier<Client> connect) {
    this.client = client;
    this.connect = connect;
  }

  Feature open(String feature, int threads, Entries entries) throws Exception {
    return switch (feature) {
      case "scan" -> _ -> scan(entries.neighbours(Entries.SCAN_KEYS));
      case "lock" -> lock(threads);
      case "watch", "watchers" -> watch(new Watchers(feature));
      default -> throw new IllegalArgumentException("there is no feature " + feature);
    };
  }

  /** Names the range's end, because with a limit etcd would still count all keys behind it. */
  private boolean scan(List<Entry> expected) throws Exception {
    GetOption range =
        GetOption.builder().withRange(ByteSequence.from(Entry.keyAfter(expected))).build();
    ByteSequence first = ByteSequence.from(expected.getFirst().key());
    return Entry.match(expected, EtcdTarget.entries(client.getKVClient().get(first, range).get()));
  }

  private Feature lock(int threads) throws Exception {
    ByteSequence key = ByteSequence.from(Contention.KEY, US_ASCII);
    while (competitors.size() < Math.min(threads, Contention.MAX_CLIENTS)) {
      competitors.add(connect.get());
    }
    while (leases.size() < threads) {
      leases.add(client.getLeaseClient().grant(LEASE_SECONDS).get().getID());
    }
    return thread -> {
      Lock locks = competitors.get(thread % competitors.size()).getLockClient();
      LockResponse held = locks.lock(key, leases.get(thread)).get();
      locks.unlock(held.getKey()).get();
      return held.getKey().startsWith(key);
    };
  }

  private Feature watch(Watchers watchers) throws Exception {
    ByteSequence key = ByteSequence.from(Watchers.KEY, US_ASCII);
    CountDownLatch created = new CountDownLatch(watchers.count());
    Watch.Listener listener =
        Watch.listener(news -> {
          if (news.isCreatedNotify()) {
            created.countDown();
          }
          news.getEvents()
              .forEach(event -> watchers.onChange(event.getKeyValue().getValue().getBytes()));
        });
    WatchOption option = WatchOption.builder().withCreateNotify(true).build();
    List<Watch.Watcher> watches = new ArrayList<>();
    while (watches.size() < watchers.count()) {
      watches.add(client.getWatchClient().watch(key, option, listener));
    }
    if (!created.await(WAIT_SECONDS, TimeUnit.SECONDS)) {
      throw new TimeoutException(created.getCount() + " watches have not begun");
    }
    return watchers
        .feature(value -> client.getKVClient().put(key, ByteSequence.from(value)).get())
        .closing(watches);
  }
}
