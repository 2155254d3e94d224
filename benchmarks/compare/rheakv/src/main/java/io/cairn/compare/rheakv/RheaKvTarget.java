package io.cairn.compare.rheakv;

import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.client.RheaKVStore;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import com.alipay.sofa.jraft.rhea.options.RpcOptions;
import com.alipay.sofa.jraft.rhea.options.configured.BatchingOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.MultiRegionRouteTableOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.PlacementDriverOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RheaKVStoreOptionsConfigured;
import com.alipay.sofa.jraft.rhea.options.configured.RpcOptionsConfigured;
import io.cairn.compare.client.Call;
import io.cairn.compare.client.Client;
import io.cairn.compare.client.Operation;
import io.cairn.compare.client.Target;
import io.cairn.compare.client.Ycsb;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * RheaKV through its own client, which batches requests by default. With the variant "unbatched",
 * it sends each request separately. Reads go to the leader, which is the default.
 */
public final class RheaKvTarget implements Target {
  /** RheaKV's id for the only region of a cluster. */
  private static final long ONLY_REGION = -1;

  private static final long WAIT_SECONDS = 5;

  private final RheaKVStore store = new DefaultRheaKVStore();

  private RheaKvTarget(List<String> endpoints, String variant) {
    if (!store.init(options(String.join(",", endpoints), !variant.equals("unbatched")))) {
      throw new IllegalStateException("the client of RheaKV did not start");
    }
  }

  /** Runs the client's process. */
  public static void main(String[] args) throws Exception {
    Client.run(args, RheaKvTarget::new);
  }

  private static RheaKVStoreOptions options(String all, boolean batching) {
    // Answers on the connection's thread, as in RheaKV's own benchmark.
    RpcOptions rpc = RpcOptionsConfigured.newDefaultConfig();
    rpc.setCallbackExecutorCorePoolSize(0);
    rpc.setCallbackExecutorMaximumPoolSize(0);
    return RheaKVStoreOptionsConfigured.newConfigured()
        .withClusterName(RheaKvServer.CLUSTER)
        .withInitialServerList(all)
        .withPlacementDriverOptions(
            PlacementDriverOptionsConfigured.newConfigured()
                .withFake(true)
                .withRegionRouteTableOptionsList(
                    MultiRegionRouteTableOptionsConfigured.newConfigured()
                        .withInitialServerList(ONLY_REGION, all)
                        .config())
                .config())
        .withRpcOptions(rpc)
        .withBatchingOptions(
            BatchingOptionsConfigured.newConfigured().withAllowBatching(batching).config())
        .config();
  }

  @Override
  public Call call(Operation operation) {
    return switch (operation) {
      case YCSB_A, YCSB_B, YCSB_C ->
          Ycsb.mix(operation, call(Operation.STRONG_GET), call(Operation.STRONG_PUT));
      case STRONG_PUT ->
          (key, value, answer) -> answer.from(store.put(key, value), Boolean.TRUE::equals);
      case CONDITIONAL_PUT ->
          (key, value, answer) ->
              answer.from(store.compareAndPut(key, value, value), Boolean.TRUE::equals);
      case INCREMENT -> throw new IllegalArgumentException("RheaKV has no increment");
      case TRANSACT, TRANSFER, PUT_TWO ->
          throw new IllegalArgumentException("RheaKV has no transactions");
      case WATCHED_PUT -> throw new IllegalArgumentException("RheaKV has no watch");
      case STRONG_GET -> get(true);
      case EVENTUAL_GET -> get(false);
      case EVENTUAL_PUT -> throw new IllegalArgumentException("RheaKV has no weaker put");
    };
  }

  private Call get(boolean readOnlySafe) {
    return (key, value, answer) ->
        answer.from(store.get(key, readOnlySafe), found -> found != null);
  }

  @Override
  public boolean isReady() throws Exception {
    return store.put(new byte[] {'r'}, new byte[] {'r'}).get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    store.shutdown();
  }
}
