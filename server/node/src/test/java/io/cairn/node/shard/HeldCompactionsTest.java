package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.thread.FailStop;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class HeldCompactionsTest {
  @RegisterExtension final TestStores stores = new TestStores();
  @TempDir Path log;
  @TempDir Path data;

  @Test
  void compactionsBeginOnceTheNodeHasJoined() {
    AtomicInteger asked = new AtomicInteger();
    AtomicInteger askedAtRelease = new AtomicInteger();
    Engines engines =
        new TestEngines(log, stores.open()) {
          @Override
          public void holdCompactions(boolean holds) {
            askedAtRelease.compareAndSet(0, holds ? 0 : asked.get());
          }
        };
    OneShard node =
        OneShard.open(
            data,
            Map.of(),
            engines,
            new FailStop(failure -> {}),
            () -> asked.incrementAndGet() > 1);
    try {
      await().until(() -> askedAtRelease.get() > 0);
      assertThat(askedAtRelease).hasValue(2);
    } finally {
      node.stop(10_000);
    }
  }
}
