package io.cairn.node;

import static io.cairn.client.WriteOption.expireAfter;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Splits on a standalone node whose stores or clocks misbehave. */
@Timeout(120)
class SplitTest extends OwnNodeTest {

  private static void split(CairnNode node, int shard, String at) {
    int before = node.cluster().quorum().current().shards().size();
    node.cluster()
        .quorum()
        .propose(new SplitChange.PlanSplit(shard, Key.of(at.getBytes(UTF_8))))
        .join();
    await().until(() -> node.cluster().quorum().current().shards().size() > before);
  }

  @Test
  void aStoreThatIsBusyDuringItsSplitHoldsUpNoOtherShard() {
    CountDownLatch free = new CountDownLatch(1);
    startFailing(Map.of("split-keys", "m"));
    try {
      store.put("g", "1");
      engines.holdNextCopy(free);
      split(node, 0, "f");
      await().until(engines::hasBegunHeldCopy);

      split(node, 1, "t");
      store.put("n", "2");
      store.put("z", "3");
      assertThat(store.get("z")).isEqualTo("3");
    } finally {
      free.countDown();
    }
    store.put("a", "4");
    assertThat(store.keys()).containsExactly("a", "g", "n", "z");
  }

  @Test
  void aWallClockThatIsSetAheadExpiresNoKeyOfTheNewShard() {
    startFailing(Map.of());
    store.put("z", "held", expireAfter(Duration.ofHours(1)));
    engines.setWallClockAhead(Duration.ofHours(2));
    split(node, 0, "m");
    store.put("y", "short", expireAfter(Duration.ofMillis(1)));
    await().until(() -> !store.exists("y"));
    assertThat(store.get("z")).isEqualTo("held");
  }
}
