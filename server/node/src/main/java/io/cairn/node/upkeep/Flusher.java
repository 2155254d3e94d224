package io.cairn.node.upkeep;

import io.cairn.node.shard.Shard;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Flushes the stores that are due, so that their logs can be trimmed. Used by one thread. */
final class Flusher {
  private static final Logger LOG = LoggerFactory.getLogger(Flusher.class);

  /** Numbers of the shards whose last flush failed. */
  private final Set<Integer> unflushable = new HashSet<>();

  void maybeFlush(Collection<Shard> shards) {
    for (Shard shard : shards) {
      try {
        shard.maybeFlush();
        if (unflushable.remove(shard.number())) {
          LOG.info("Shard {}: its store is flushed again", shard.number());
        }
      } catch (RuntimeException failed) {
        // Nothing is lost, because the log has the data. If the error has stopped the store,
        // the applier reopens it.
        if (unflushable.add(shard.number())) {
          LOG.warn(
              "Shard {}: its store cannot be flushed: {}", shard.number(), failed.getMessage());
        }
      }
    }
  }
}
