package io.cairn.node;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.client.DistributedKVStore;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base of tests that each start a standalone node, which is stopped after the test. The client
 * and the channel connect only when they are used.
 */
@SuppressWarnings("NullAway.Init")
abstract class OwnNodeTest {
  @TempDir Path directory;
  CairnNode node;
  CairnClient client;
  DistributedKVStore store;
  ManagedChannel channel;
  KvGrpc.KvBlockingStub kv;

  /** The log and store of the node that {@link #startFailing} has started. */
  FailingEngines engines;

  private boolean isStarted;

  void start() {
    start(Map.of());
  }

  void start(Map<String, String> settings) {
    use(TestNodes.start(directory, settings));
  }

  void startFailing(Map<String, String> settings) {
    startFailing(settings, failing -> {});
  }

  /** Starts a node whose log and store can fail. {@code plant} runs before they are opened. */
  void startFailing(Map<String, String> settings, Consumer<FailingEngines> plant) {
    use(
        FailingEngines.start(
            TestNodes.config(directory, settings),
            made -> {
              engines = made;
              plant.accept(made);
            }));
  }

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

  @AfterEach
  void stop() {
    if (isStarted) {
      isStarted = false;
      store.close();
      TestNodes.close(channel);
      node.close();
    }
  }
}
