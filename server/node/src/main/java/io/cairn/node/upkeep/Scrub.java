package io.cairn.node.upkeep;

import io.cairn.files.DurableFiles;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.ShardFolders;
import io.cairn.node.shard.DamagedShards;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.ByteRateLimiter;
import io.cairn.node.upkeep.FileCheck.Place;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the checksums of each shard's store and log once in {@code storage.scrub-every}, one
 * shard at a time and at a limited rate. So damage in data that nobody reads is found while other
 * replicas are still sound. The progress is kept in the shard's folder, and a restart continues
 * from there. Runs on its own thread of {@code PeriodicTasks}.
 */
final class Scrub {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

  /** How often {@link #scrubDue} is called. */
  static final long LOOK_MILLIS = 1_000;

  private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long RETRY_MILLIS = 600_000;

  /**
   * @param doneMillis when the last scrub ended, on the wall clock
   * @param place how far the next one has come
   */
  private record Progress(long doneMillis, Place place) {}

  private final Shards shards;
  private final ShardFolders folders;
  private final long periodMillis;
  private final ByteRateLimiter pace;
  private volatile boolean closed;

  /** Keyed by the open store, so that a replaced replica's progress is read from disk again. */
  private final Map<KeyValueStore, Progress> progressByStore = new WeakHashMap<>();

  /**
   * For each damaged replica that keeps serving, the pause before its next scrub, which doubles
   * each time. Such replicas are read again early, because a read error may be transient.
   */
  private final Map<KeyValueStore, Long> recheckMillis = new WeakHashMap<>();

  Scrub(Shards shards, ShardFolders folders, NodeConfig.Storage config) {
    this.shards = shards;
    this.folders = folders;
    periodMillis = config.scrubEveryMillis();
    pace = new ByteRateLimiter(config.scrubBytesPerSecond(), () -> closed);
  }

  /**
   * Scrubs the shards that are due, the longest overdue first, so that a node that often restarts
   * gets to all of them.
   */
  void scrubDue() {
    record Due(Shard shard, KeyValueStore store, Progress progress) {}
    List<Due> due = new ArrayList<>();
    for (Shard shard : shards.held()) {
      KeyValueStore store = shard.storeOrNull();
      if (store != null) {
        Progress progress = progressByStore.computeIfAbsent(store, _ -> read(shard.number()));
        // A time far ahead was noted by a wrong clock.
        long ageMillis = Math.abs(System.currentTimeMillis() - progress.doneMillis);
        boolean servesDamaged =
            shards.damage().ofOrNull(shard.number()) != null && !shards.damage().othersServe();
        long pauseMillis = recheckMillis.getOrDefault(store, LOOK_MILLIS);
        if (!servesDamaged) {
          recheckMillis.remove(store);
        }
        if (ageMillis >= periodMillis) {
          due.add(new Due(shard, store, progress));
        } else if (servesDamaged && ageMillis >= pauseMillis) {
          recheckMillis.put(store, 2 * pauseMillis);
          due.add(new Due(shard, store, new Progress(progress.doneMillis, Place.START)));
        }
      }
    }
    due.sort(Comparator.comparingLong(each -> each.progress.doneMillis));
    for (Due each : due) {
      if (!closed) {
        progressByStore.put(each.store, scrub(each.shard, each.progress));
      }
    }
  }

  private Progress scrub(Shard shard, Progress from) {
    int number = shard.number();
    try {
      FileCheck check = new FileCheck(shard, from.place);
      long savedNanos = System.nanoTime();
      while (!check.isDone()) {
        if (closed) {
          return save(number, new Progress(from.doneMillis, check.place()));
        }
        long bytes = check.step();
        if (System.nanoTime() - savedNanos > SAVE_NANOS) {
          save(number, new Progress(from.doneMillis, check.place()));
          savedNanos = System.nanoTime();
        }
        pace.take(bytes);
      }
      if (from.place.equals(Place.START)) {
        shards.damage().onVerified(shard);
      }
    } catch (StoreClosedException | ReplicaLog.LogClosedException replaced) {
      return from;
    } catch (StoreException | ReplicaLog.LogFailedException failed) {
      if (!DamagedShards.isCauseOf(failed)) {
        LOG.warn("Shard {}: its files cannot be checked now: {}", number, failed.getMessage());
        return new Progress(
            System.currentTimeMillis() - periodMillis + Math.min(RETRY_MILLIS, periodMillis),
            from.place);
      }
    }
    return save(number, new Progress(System.currentTimeMillis(), Place.START));
  }

  /** A shard that is noted as damaged is due at once: the operator may have mended its files. */
  private Progress read(int shard) {
    Progress overdue = new Progress(0, Place.START);
    Path file = folders.scrub(shard);
    try {
      if (shards.damage().ofOrNull(shard) != null) {
        return overdue;
      }
      if (Files.notExists(file)) {
        return new Progress(folders.createdMillis(shard), Place.START);
      }
      Properties saved = new Properties();
      saved.load(
          new StringReader(new String(DurableFiles.readSmall(file), StandardCharsets.UTF_8)));
      return new Progress(
          Long.parseLong(saved.getProperty("done-millis")),
          new Place(
              saved.getProperty("table", ""), Long.parseLong(saved.getProperty("log-offset"))));
    } catch (IOException | IllegalArgumentException unreadable) {
      LOG.debug("{} cannot be read: {}", file, unreadable.toString());
      return overdue;
    }
  }

  private Progress save(int shard, Progress progress) {
    try {
      DurableFiles.write(
          folders.scrub(shard),
          "done-millis="
              + progress.doneMillis
              + "\ntable="
              + progress.place.table()
              + "\nlog-offset="
              + progress.place.logOffset()
              + "\n");
    } catch (IOException failed) { // the next process reads some files again
      LOG.debug("Shard {}: the progress of its scrub is not saved: {}", shard, failed.toString());
    }
    return progress;
  }

  /** Makes a running scrub save its progress and return. May be called from any thread. */
  void cancel() {
    closed = true;
  }
}
