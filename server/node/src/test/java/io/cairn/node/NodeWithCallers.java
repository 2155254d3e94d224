package io.cairn.node;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.client.DistributedKVStore;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;

/**
 * The base of tests that call a standalone node, through the Java client or a plain stub. Both
 * connect only when they are used. Its subclasses decide how long a node lives.
 */
@SuppressWarnings("NullAway.Init")
abstract class NodeWithCallers {
  CairnNode node;
  CairnClient client;
  DistributedKVStore store;
  ManagedChannel channel;
  KvGrpc.KvBlockingStub kv;

  private boolean isStarted;

  /** Makes this the test's node. */
  void use(CairnNode started) {
    node = started;
    client = TestNodes.clientOf(node).build();
    store = DistributedKVStore.over(client);
    channel = TestNodes.channel(node);
    kv = KvGrpc.newBlockingStub(channel);
    isStarted = true;
  }

  /** Replaces the client by one that is set up differently. */
  void use(CairnClientBuilder builder) {
    store.close();
    client = builder.build();
    store = DistributedKVStore.over(client);
  }

  /** Replaces the channel by a {@link TestNodes#narrowChannel}. */
  void narrowChannel() {
    channel.shutdownNow();
    channel = TestNodes.narrowChannel(node);
    kv = KvGrpc.newBlockingStub(channel);
  }

  void stop() {
    if (isStarted) {
      isStarted = false;
      store.close();
      TestNodes.close(channel);
      node.close();
    }
  }
}
