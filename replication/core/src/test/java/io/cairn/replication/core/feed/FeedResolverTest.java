package io.cairn.replication.core.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Node 2 has just been made the leader of epoch 2, and has committed nothing in it. */
class FeedResolverTest {
  private final ShardWorld world = new ShardWorld(1);

  /** Node 1 may lead epoch 3 by now, and have committed more of what it wrote in epoch 1. */
  @Test
  void aNewLeaderCannotTellThatAnEarlierEpochHasEnded() {
    assertThat(refusalOfAPlaceBeyondTheLog(1)).isNotEqualTo(FeedRefusal.Reason.DIVERGED);
  }

  @Test
  void aLeaderHasAllOfItsOwnEpoch() {
    assertThat(refusalOfAPlaceBeyondTheLog(2)).isEqualTo(FeedRefusal.Reason.DIVERGED);
  }

  private FeedRefusal.Reason refusalOfAPlaceBeyondTheLog(long epoch) {
    ClusterMetadata known =
        ((ChangeResult.Applied) world.metadata.apply(new IsrChange.Transfer(0, 1, 2))).metadata();
    KeySelection.Range all = new KeySelection.Range(Key.EMPTY, Key.EMPTY);
    FeedPosition place =
        new FeedPosition(all, new Bound(0, epoch, world.end(0).offset() + 2), 7, null, false);
    FeedOpenResult opening =
        new FeedResolver(
                known,
                2,
                world.nodes.get(1)::replicaOrNull,
                KeySelection.of(List.of(all)),
                List.of())
            .resume(new Cursor(known.keyChanges(), List.of(place)));
    return ((FeedRefusal) opening).reason();
  }
}
