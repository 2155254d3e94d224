package io.cairn.node.shard;

import com.google.common.base.Throwables;
import io.cairn.node.data.DamagedReplica;
import io.cairn.node.data.NodeStartException;
import io.cairn.replication.core.host.ReplicaReconciler;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shards in which this node has found damaged files. Logs and stores remember the damage that
 * any caller has met, and {@link #collect} gathers it. {@link
 * io.cairn.replication.core.host.ReplicaRepairs} decides what to do. Thread-safe.
 */
public final class DamagedShards {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedShards.class);
  private static final long REPORTED_NANOS = TimeUnit.DAYS.toNanos(1);

  private record Repair(String sentence, long atNanos) {}

  private final Shards shards;
  private final boolean isAlone;

  /**
   * The description of the first damage found in each shard. Changed under this object's lock,
   * together with the shard's note: a file in its folder that records the damage across restarts.
   */
  private final Map<Integer, String> found = new ConcurrentSkipListMap<>();

  private final Map<Integer, Repair> repairs = new ConcurrentSkipListMap<>();

  /** True if a damaged replica keeps running here, because no other replica could serve better. */
  private volatile boolean keepsDamagedReplica;

  /** The shards that a split has created, and that cannot start because their data is not here. */
  private volatile List<ReplicaReconciler.Wait> waits = List.of();

  DamagedShards(Shards shards, boolean isAlone) {
    this.shards = shards;
    this.isAlone = isAlone;
  }

  /** True if the failure, or one of its causes, says that files are damaged or missing. */
  public static boolean isCauseOf(Throwable failed) {
    return Throwables.getCausalChain(failed).stream()
        .anyMatch(cause ->
            cause instanceof StoreException refused
                ? refused.category() == StoreException.Category.CORRUPTION
                : cause instanceof ReplicaLog.LogCorruptedException
                    || cause instanceof CorruptRecordException);
  }

  /** True if the failure is damage that another node can repair, so this node need not stop. */
  boolean isReparable(Throwable failed) {
    return !isAlone && isCauseOf(failed);
  }

  /**
   * Opens a shard. If the damage in its log affects only records that the store has already
   * applied, drops that part of the log and tries again.
   */
  RunningReplica openPastDamage(int shard, Supplier<RunningReplica> open) {
    try {
      return open.get();
    } catch (NodeStartException refused) {
      if (!isCauseOf(refused)) {
        throw refused;
      }
      String sentence = shards.engines().repairLog(shard, refused);
      LOG.warn("{}", sentence);
      repairs.put(shard, new Repair(sentence, System.nanoTime()));
      return open.get();
    }
  }

  /**
   * True if new or previously noted damage explains why the shard failed to open. The node then
   * runs without the shard. Always false on a standalone node, which has the only copy.
   */
  boolean explains(int shard, NodeStartException refused) {
    if (isAlone || (!isCauseOf(refused) && shards.engines().isOutOfSpace(shard, refused))) {
      return false;
    }
    recall(shard);
    return isCauseOf(refused) || found.containsKey(shard);
  }

  /**
   * True if a client that meets damage here should ask again, because another replica takes over.
   */
  public boolean othersServe() {
    return !isAlone && !keepsDamagedReplica;
  }

  void isKept(boolean value) {
    keepsDamagedReplica = value;
  }

  void onWaits(List<ReplicaReconciler.Wait> now) {
    now.stream().filter(wait -> !waits.contains(wait)).forEach(wait -> LOG.warn("{}", text(wait)));
    waits = now;
  }

  private static String text(ReplicaReconciler.Wait wait) {
    return wait.mayHaveKeys()
        ? ("Shard %s waits for its parent, shard %s, whose files cannot be read now and may be the"
                + " last copy of its keys. It starts once they are mended, or another replica sends"
                + " a copy.")
            .formatted(wait.shard(), wait.parent())
        : ("Shard %s waits for a copy from another replica, because its parent, shard %s, no longer"
                + " has its keys on this node.")
            .formatted(wait.shard(), wait.parent());
  }

  /**
   * Reports lost writes: this node is about to lead a shard that a split has created, but its log
   * ends before the offset of the split.
   */
  void onLedWithout(int shard, long logEndOffset, ShardKeys.Origin origin) {
    String sentence =
        ("Shard %s continues without some confirmed writes: this node had its log up to offset %s,"
                + " and it was split from shard %s at offset %s.")
            .formatted(shard, logEndOffset, origin.shard(), origin.endOffset());
    LOG.warn("{}", sentence);
    repairs.put(shard, new Repair(sentence, System.nanoTime()));
  }

  public synchronized void collect() {
    for (Shard shard : shards.held()) {
      String met = found.containsKey(shard.number()) ? null : shard.damageOrNull();
      if (met != null) {
        add(shard.number(), met);
      }
    }
    if (!found.isEmpty()) {
      shards.rest().disturb();
    }
  }

  synchronized void add(int shard, String damage) {
    if (found.putIfAbsent(shard, damage) == null) {
      shards.rest().disturb();
      LOG.error("Shard {} {} on this node: {}", shard, state(damage), damage);
      note(shard, damage);
    }
  }

  /** Records the damage on disk, or clears the note if it is null. Returns false on failure. */
  boolean note(int shard, @Nullable String damage) {
    try {
      shards.engines().noteDamage(shard, damage);
      return true;
    } catch (IOException failed) { // after a restart, a read or the scrub finds it again
      LOG.warn("Shard {}: its damage cannot be noted on disk: {}", shard, failed.toString());
      return false;
    }
  }

  /** Loads the damage that was noted on disk before the node restarted. */
  synchronized void recall(int shard) {
    try {
      String noted = shards.engines().damageOrNull(shard);
      if (noted != null && found.putIfAbsent(shard, noted) == null) {
        LOG.error(
            "Shard {} {} on this node since an earlier start: {}", shard, state(noted), noted);
      }
    } catch (IOException failed) {
      LOG.warn("Shard {}: the note of its damage cannot be read: {}", shard, failed.toString());
    }
  }

  /** Called when a copy has replaced the shard's log and store. */
  synchronized void onReplaced(int shard) {
    String damage = found.remove(shard);
    if (damage != null && isFileDamage(damage)) {
      String sentence = "Shard " + shard + " was damaged, and was copied anew: " + damage;
      LOG.warn("{}. Check the disk.", sentence);
      repairs.put(shard, new Repair(sentence + ". Check the disk.", System.nanoTime()));
    }
  }

  /**
   * Clears a shard's damage if all its files have now been read without error. The read error may
   * have been transient, or the operator may have restored intact files.
   */
  public synchronized void onVerified(Shard shard) {
    if (found.containsKey(shard.number()) && shard.isHeld() && shard.damageOrNull() == null) {
      found.remove(shard.number());
      LOG.info("Shard {} is no longer damaged", shard.number());
      note(shard.number(), null);
    }
  }

  synchronized void onDeleted(int shard) {
    found.remove(shard);
  }

  /** Returns the numbers of the damaged shards, in order. */
  public List<Integer> shards() {
    return List.copyOf(found.keySet());
  }

  public @Nullable String ofOrNull(int shard) {
    return found.get(shard);
  }

  /** One sentence for each shard that is damaged now, or waits for its data. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    found.forEach((shard, damage) ->
        problems.add(
            "Shard " + shard + " " + state(damage) + ": " + damage + ". " + outlook(shard)));
    waits.forEach(wait -> problems.add(text(wait)));
    return problems;
  }

  /** False if the replica needs a copy only because it has diverged or its store was deleted. */
  private static boolean isFileDamage(String damage) {
    return !Set.of(DamagedReplica.DIVERGED, DamagedReplica.STORE_DELETED).contains(damage);
  }

  private static String state(String damage) {
    return isFileDamage(damage) ? "is damaged" : "needs a copy";
  }

  private String outlook(int shard) {
    if (isAlone) {
      return "This node has the only copy: save what can be read, and restore the rest.";
    }
    if (shards.isHeld(shard)) {
      return "It serves what it can, and is copied anew when a sound replica is in sync.";
    }
    ShardMetadata agreed = shards.table().metadata().shards().get(shard);
    return agreed != null
            && agreed.leader() == shards.shard(shard).nodeId()
            && agreed.isr().size() == 1
        ? "No other replica is in sync: put sound files back, or stop this node and force another"
            + " leader."
        : "It has stopped, and is copied anew from its leader.";
  }

  /** One sentence for each shard that was repaired within the last day. */
  public List<String> repairs() {
    repairs.values().removeIf(repair -> System.nanoTime() - repair.atNanos > REPORTED_NANOS);
    return repairs.values().stream().map(Repair::sentence).toList();
  }
}
