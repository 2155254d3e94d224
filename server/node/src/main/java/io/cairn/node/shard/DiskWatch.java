package io.cairn.node.shard;

import io.cairn.replication.core.log.LogSpace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Watches the node's disk. All shards share it, so each of its troubles is reported once. */
final class DiskWatch {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);

  private static final String NO_INODES =
      "The disk has free space but takes no new files: it has no inodes left (see df -i), or a"
          + " quota is used up. Writes and splits wait until files are deleted there.";

  private final Collection<Shard> shards;
  private final Engines engines;
  private final Set<Integer> stalled = new HashSet<>(); // only for the thread that checks syncs
  private volatile boolean lacksInodes;

  DiskWatch(Collection<Shard> shards, Engines engines) {
    this.shards = shards;
    this.engines = engines;
  }

  /** Logs when the disk stops answering and when it answers again. Never waits for it. */
  void checkSyncs() {
    for (Shard shard : shards) {
      if (shard.isDiskStalled()) {
        if (stalled.add(shard.number())) {
          LOG.warn("Shard {}: a sync of its log takes longer than log.slow-sync", shard.number());
        }
      } else if (stalled.remove(shard.number())) {
        LOG.info("Shard {}: its disk answers again", shard.number());
      }
    }
  }

  /** May wait for the disk. Without free space no file can be made either, which proves nothing. */
  void checkInodes() {
    boolean isSuspected =
        held().anyMatch(shard -> shard.isDiskStalled() || shard.storeProblemOrNull() != null);
    boolean lacks = space() == LogSpace.AVAILABLE && engines.lacksInodes(isSuspected);
    if (lacks && !lacksInodes) {
      LOG.warn(NO_INODES);
    }
    lacksInodes = lacks;
  }

  /** Returns the present problems. A store or log that waits for space is no problem of its own. */
  List<String> problems() {
    return switch (space()) {
      case EXHAUSTED -> List.of("The disk is full, so the node refuses writes: free space there.");
      case DELETES_ONLY ->
          List.of(
              "Less than log.disk-reserve is free on the disk, so the node refuses puts: free space"
                  + " there, or delete keys.");
      case AVAILABLE -> lacksInodes ? List.of(NO_INODES) : delays();
    };
  }

  private List<String> delays() {
    List<String> problems = new ArrayList<>();
    List<Shard> slow = held().filter(Shard::isDiskStalled).toList();
    slow.stream()
        .max(Comparator.comparing(Shard::syncingMillis))
        .map(
            shard ->
                "The log of shard "
                    + shard.number()
                    + " has been waiting for its disk for "
                    + shard.syncingMillis()
                    + " ms."
                    + others(slow))
        .ifPresent(problems::add);
    List<String> refusals = held().map(Shard::storeProblemOrNull).filter(Objects::nonNull).toList();
    if (!refusals.isEmpty()) {
      problems.add(refusals.get(0) + "." + others(refusals));
    }
    return problems;
  }

  private static String others(List<?> affected) {
    return affected.size() == 1 ? "" : " In all, " + affected.size() + " shards are affected.";
  }

  private LogSpace space() {
    return held()
        .map(shard -> shard.log().space())
        .max(Comparator.naturalOrder())
        .orElse(LogSpace.AVAILABLE);
  }

  private Stream<Shard> held() {
    return shards.stream().filter(Shard::isHeld);
  }
}
