package io.cairn.compare.etcd;

import io.cairn.compare.client.Call;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.compare.client.WatchedPuts;
import io.cairn.compare.client.Ycsb;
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
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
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
      case YCSB_A, YCSB_B, YCSB_C ->
          Ycsb.mix(operation, call(Operation.STRONG_GET), call(Operation.STRONG_PUT));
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
                      Watch.listener(
                          news ->
                              news.getEvents()
                                  .forEach(
                                      event ->
                                          watched.onChange(
                                              event.getKeyValue().getKey().getBytes()))));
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
          (key, value, answer) ->
              answer.from(
                  transact(kv, List.of(ByteSequence.from(key)), ByteSequence.from(value)),
                  done -> done != null);
      case TRANSFER ->
          (key, value, answer) ->
              answer.from(
                  transact(
                      kv,
                      List.of(
                          ByteSequence.from(key), ByteSequence.from(Operation.counterpart(key))),
                      ByteSequence.from(value)),
                  done -> done != null);
      case STRONG_GET -> get(kv, GetOption.DEFAULT);
      case EVENTUAL_GET -> get(kv, serializable);
      case PUT_TWO -> putTwo(kv);
      case INCREMENT -> throw new IllegalArgumentException("etcd has no increment");
      case EVENTUAL_PUT -> throw new IllegalArgumentException("etcd has no weaker put");
    };
  }

  private static Call put(KV kv) {
    return (key, value, answer) ->
        answer.from(kv.put(ByteSequence.from(key), ByteSequence.from(value)), put -> put != null);
  }

  private static Call putTwo(KV kv) {
    AtomicReference<byte[]> neighbour = new AtomicReference<>(new byte[1]);
    return (key, value, answer) -> {
      byte[] second = neighbour.getAndSet(Arrays.copyOf(key, key.length + 1));
      ByteSequence data = ByteSequence.from(value);
      answer.from(
          kv.txn()
              .Then(
                  Op.put(ByteSequence.from(key), data, PutOption.DEFAULT),
                  Op.put(ByteSequence.from(second), data, PutOption.DEFAULT))
              .commit(),
          done -> done != null && done.isSucceeded());
    };
  }

  /** Works like the STM of etcd's Go client. jetcd has no STM. */
  private static CompletableFuture<TxnResponse> transact(
      KV kv, List<ByteSequence> keys, ByteSequence value) {
    List<CompletableFuture<GetResponse>> reads = keys.stream().map(kv::get).toList();
    return CompletableFuture.allOf(reads.toArray(new CompletableFuture<?>[0]))
        .thenCompose(
            all -> {
              Cmp[] unchanged = new Cmp[keys.size()];
              Op[] writes = new Op[keys.size()];
              for (int i = 0; i < unchanged.length; i++) {
                GetResponse found = reads.get(i).join();
                long revision = found.getCount() == 0 ? 0 : found.getKvs().get(0).getModRevision();
                ByteSequence key = keys.get(i);
                unchanged[i] = new Cmp(key, Cmp.Op.EQUAL, CmpTarget.modRevision(revision));
                writes[i] = Op.put(key, value, PutOption.DEFAULT);
              }
              return kv.txn().If(unchanged).Then(writes).commit();
            })
        .thenCompose(
            done ->
                done.isSucceeded()
                    ? CompletableFuture.completedFuture(done)
                    : transact(kv, keys, value));
  }

  private static Call get(KV kv, GetOption option) {
    return (key, value, answer) ->
        answer.from(
            kv.get(ByteSequence.from(key), option), got -> got != null && got.getCount() == 1);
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
