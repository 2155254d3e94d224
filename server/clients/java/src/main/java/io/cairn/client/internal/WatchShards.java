package io.cairn.client.internal;

import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.position.WatchPlan;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.ChangeGroup;
import io.cairn.v1.ChangeType;
import io.cairn.v1.WatchResponse;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Adapts the client's shard map to the needs of a watch. */
public record WatchShards(ShardMap map) implements WatchPlan.Shards {

  @Override
  public int keyChanges() {
    return map.keyChanges();
  }

  @Override
  public List<Integer> shardsOf(KeySelection.Range keys) {
    return map.shardsOf(keys.start().toByteArray(), keys.end().toByteArray());
  }

  @Override
  public int heirOf(int shard) {
    return map.heirOf(shard);
  }

  @Override
  public int splitFrom(int shard) {
    return map.dividedFrom(shard);
  }

  /** Advances the session, so that no later read is older than the changes of a message. */
  public void onSeen(WatchResponse message, Cursor cursor) {
    Set<Integer> grouped =
        message.getGroupsList().stream().map(ChangeGroup::getShard).collect(Collectors.toSet());
    for (FeedPosition place : cursor.places()) {
      boolean isChanged =
          grouped.isEmpty()
              ? place.shard() == message.getHeader().getShard()
              : grouped.contains(place.shard());
      if (message.getChangesCount() == 0 || !isChanged) {
        continue;
      }
      if (place.namesKeys()) {
        map.session().onAnswer(new Span(place.keys(), place.bound()));
        continue;
      }
      for (io.cairn.v1.Change change : message.getChangesList()) {
        KeySelection.Range keys = Positions.range(change.getKey(), change.getEnd());
        boolean isRange = change.getType() == ChangeType.CHANGE_TYPE_RANGE_DELETE;
        map.session()
            .onAnswer(
                new Span(isRange ? keys : KeySelection.Range.only(keys.start()), place.bound()));
      }
    }
  }

  public Set<Integer> heirsOf(Collection<Integer> shards) {
    return shards.stream().map(map::heirOf).collect(Collectors.toSet());
  }

  /** Returns the one of these shards that a failure names, or has taken over the named one. */
  public @Nullable Integer namedOrNull(FailureStatus failure, Set<Integer> shards) {
    String named = failure.metadata().getOrDefault("shard", "");
    int heir = named.matches("[0-9]{1,9}") ? map.heirOf(Integer.parseInt(named)) : Route.NONE;
    return shards.contains(heir) ? heir : null;
  }
}
