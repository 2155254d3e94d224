package io.cairn.cli.node;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import java.net.UnknownHostException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The host names on which a node listens. After a boot they may not resolve for a while. */
final class OwnNames {
  private static final long AGAIN_MILLIS = 500;
  private static final int LOOKS_PER_LINE = 60;

  private OwnNames() {}

  /** Waits until all resolve, and reports now and then which does not. */
  static void await(NodeConfig config, NodeConfig.Cluster cluster, Consumer<String> report)
      throws InterruptedException {
    await("peer-listen", cluster.peerListen(), report);
    await("listen", config.network().listen(), report);
    await("metrics-listen", config.network().metricsListen(), report);
  }

  private static void await(String setting, @Nullable Address address, Consumer<String> report)
      throws InterruptedException {
    for (long look = 0; address != null; look++) {
      try {
        address.resolve();
        return;
      } catch (UnknownHostException notYet) {
        if (look % LOOKS_PER_LINE == 0) {
          report.accept(
              "The node waits for its address %s (%s): %s yet. If the name is wrong, correct it and start again."
                  .formatted(setting, address, notYet.getMessage()));
        }
        Thread.sleep(AGAIN_MILLIS);
      }
    }
  }
}
