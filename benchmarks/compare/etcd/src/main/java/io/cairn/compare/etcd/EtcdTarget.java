package io.cairn.compare.etcd;

import io.cairn.compare.client.Call;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.Feature;
import io.cairn.compare.client.GroupCall;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.compare.client.WatchedPuts;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * etcd with the defaults of jetcd. Calls only the leader, as etcd's own benchmark does with {@code
 * --target-leader}, because a follower forwards writes and asks the leader before it reads. The
 * variant "all" uses all members, which a client needs to survive the loss of a member.
 */
public final class EtcdTarget implements Target {
  private static final long WAIT_SECONDS = 5;

  /** The prefix of all keys in the comparison's data sets. */
  private static final ByteSequence ALL_KEYS = ByteSequence.from(new byte[] {'0'});

  private final List<String> urls;
  private final boolean leaderOnly;
  private final Client members;
  private final WatchedPuts watched = new WatchedPuts();
  private Watch.@Nullable Watcher watcher;
  private @Nullable EtcdFeatures features;

  /** Created once the leader is known. */
  private @Nullable Client leaderClient;

  private EtcdTarget(List<String> endpoints, String variant) {
    this.urls = endpoints.stream().map(endpoint -> "http://" + endpoint).toList();
    this.leaderOnly = urls.size() > 1 && !variant.equals("all");
    this.members = connect(urls);
  }

  private static Client connect(List<String> urls) {
    return Client.builder().endpoints(urls.toArray(new String[0])).build();
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    io.cairn.compare.client.Client.run(args, EtcdTarget::new);
  }

  @Override
  public Call call(Operation operation) throws Exception {
    KV kv = client().getKVClient();
    GetOption serializable = GetOption.builder().withSerializable(true).build();
    return switch (operation) {
      case STRONG_PUT -> put(kv);
      case WATCHED_PUT -> {
        if (watcher == null) {
          // The first puts may arrive before the watch does.
          long next = kv.get(ALL_KEYS).get().getHeader().getRevision() + 1;
          watcher =
              client()
                  .getWatchClient()
                  .watch(
                      ALL_KEYS,
                      WatchOption.builder().isPrefix(true).withRevision(next).build(),
                      Watch.listener(news ->
                          news.getEvents()
                              .forEach(event ->
                                  watched.onChange(event.getKeyValue().getKey().getBytes()))));
        }
        yield watched.call(put(kv));
      }
      case CONDITIONAL_PUT ->
          (key, value, answer) -> {
            ByteSequence name = ByteSequence.from(key);
            ByteSequence data = ByteSequence.from(value);
            answer.from(
                kv.txn()
                    .If(new Cmp(name, Cmp.Op.EQUAL, CmpTarget.value(data)))
                    .Then(Op.put(name, data, PutOption.DEFAULT))
                    .commit(),
                done -> done != null && done.isSucceeded());
          };
      case TRANSACT ->
          (key, value, answer) -> answer.from(transact(kv, List.of(new Entry(key, value))));
      case TRANSFER ->
          (key, value, answer) -> answer.from(transact(kv, Entry.withCounterpart(key, value)));
      case STRONG_GET -> get(kv, GetOption.DEFAULT);
      case EVENTUAL_GET -> get(kv, serializable);
      case TRANSACT_TWO, PUT_TWO, PUT_ALL, MULTI_GET, YCSB_A, YCSB_B, YCSB_C, YCSB_E ->
          throw new IllegalArgumentException(operation + " has several keys");
      case INCREMENT -> throw new IllegalArgumentException("etcd has no increment");
      case EVENTUAL_PUT -> throw new IllegalArgumentException("etcd has no weaker put");
    };
  }

  @Override
  public GroupCall groupCall(Operation operation) throws Exception {
    KV kv = client().getKVClient();
    return switch (operation) {
      case TRANSACT_TWO -> (entries, answer) -> answer.from(transact(kv, entries));
      case PUT_TWO, PUT_ALL ->
          (entries, answer) ->
              answer.from(
                  kv.txn().Then(puts(entries)).commit(),
                  done -> done != null && done.isSucceeded());
      case YCSB_E ->
          (entries, answer) ->
              answer.from(
                  kv.get(
                      ByteSequence.from(entries.get(0).key()),
                      GetOption.builder()
                          .withRange(ByteSequence.from(Entry.keyAfter(entries)))
                          .build()),
                  got -> got != null && Entry.match(entries, entries(got)));
      default -> throw new IllegalArgumentException(operation + " has one key");
    };
  }

  static List<Entry> entries(GetResponse got) {
    return got.getKvs().stream()
        .map(row -> new Entry(row.getKey().getBytes(), row.getValue().getBytes()))
        .toList();
  }

  private static Call put(KV kv) {
    return (key, value, answer) ->
        answer.from(kv.put(ByteSequence.from(key), ByteSequence.from(value)), put -> put != null);
  }

  private static Op[] puts(List<Entry> entries) {
    return entries.stream()
        .map(entry ->
            Op.put(
                ByteSequence.from(entry.key()),
                ByteSequence.from(entry.value()),
                PutOption.DEFAULT))
        .toArray(Op[]::new);
  }

  /** Works like the STM of etcd's Go client. jetcd has no STM. */
  private static CompletableFuture<TxnResponse> transact(KV kv, List<Entry> entries) {
    List<ByteSequence> keys =
        entries.stream().map(entry -> ByteSequence.from(entry.key())).toList();
    List<CompletableFuture<GetResponse>> reads = keys.stream().map(kv::get).toList();
    return CompletableFuture.allOf(reads.toArray(new CompletableFuture<?>[0]))
        .thenCompose(all -> {
          Cmp[] unchanged = new Cmp[keys.size()];
          for (int i = 0; i < unchanged.length; i++) {
            GetResponse found = reads.get(i).join();
            long revision = found.getCount() == 0 ? 0 : found.getKvs().get(0).getModRevision();
            entries.get(i).requireValue(revision == 0 ? null : entries(found).get(0).value());
            unchanged[i] = new Cmp(keys.get(i), Cmp.Op.EQUAL, CmpTarget.modRevision(revision));
          }
          return kv.txn().If(unchanged).Then(puts(entries)).commit();
        })
        .thenCompose(done ->
            done.isSucceeded() ? CompletableFuture.completedFuture(done) : transact(kv, entries));
  }

  private static Call get(KV kv, GetOption option) {
    return (key, value, answer) ->
        answer.from(
            kv.get(ByteSequence.from(key), option),
            got -> got != null && Entry.match(List.of(new Entry(key, value)), entries(got)));
  }

  private Client client() throws Exception {
    if (!leaderOnly) {
      return members;
    }
    Client client = leaderClient;
    if (client == null) {
      client = connect(List.of("http://" + leader()));
      leaderClient = client;
    }
    return client;
  }

  @Override
  public Feature open(String feature, int threads, Entries entries) throws Exception {
    if (features == null) {
      List<String> leader = List.of("http://" + leader());
      features = new EtcdFeatures(client(), () -> connect(leader));
    }
    return features.open(feature, threads, entries);
  }

  @Override
  public void endLoad() {
    if (watcher != null) {
      watcher.close();
      watcher = null;
    }
  }

  @Override
  public boolean isReady() throws Exception {
    for (String url : urls) {
      if (status(url).getLeader() == 0) {
        return false;
      }
    }
    return true;
  }

  @Override
  public String leader() throws Exception {
    for (String url : urls) {
      StatusResponse status = status(url);
      if (status.getHeader().getMemberId() == status.getLeader()) {
        return url.substring("http://".length());
      }
    }
    throw new IllegalStateException("etcd has no leader");
  }

  private StatusResponse status(String url) throws Exception {
    return members.getMaintenanceClient().statusMember(url).get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    members.close();
    if (leaderClient != null) {
      leaderClient.close();
    }
  }
}
