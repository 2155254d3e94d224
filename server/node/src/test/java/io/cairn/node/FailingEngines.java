package io.cairn.node;

import com.google.common.reflect.Reflection;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.disk.DiskEngines;
import io.cairn.node.shard.PlainEngines;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.placement.Placement;
import io.cairn.storage.ClockMark;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The real log and store, which a test can make fail or stall. */
final class FailingEngines implements PlainEngines {
  private final DiskEngines real;
  private volatile boolean fsyncFails;
  private volatile boolean logFailed;
  private final AtomicLong appendsWithSpace = new AtomicLong(Long.MAX_VALUE);
  private volatile CountDownLatch fsyncWaits = new CountDownLatch(0);
  private volatile CountDownLatch readWaits = new CountDownLatch(0);
  private volatile StoreException.@Nullable Category applyFails;
  private volatile Runnable onRefusedApply = () -> {};
  private final AtomicInteger appliesToFail = new AtomicInteger();
  private volatile boolean cursorFails;
  private final AtomicReference<@Nullable CountDownLatch> nextCopyWaits = new AtomicReference<>();
  private volatile Consumer<Path> onCopied = copy -> {};
  private volatile long wallAheadMillis;
  private volatile Runnable onDeadlines = () -> {};
  private volatile @Nullable LogSpace space;
  private volatile boolean isShort;
  private final AtomicInteger snapshotsToFail = new AtomicInteger();
  private volatile boolean noInodes;
  private volatile Placement.@Nullable Disk disk;
  private volatile boolean hasAdapted;
  private final Set<String> estimators = ConcurrentHashMap.newKeySet();
  private final Set<Object> openCursors = ConcurrentHashMap.newKeySet();
  private final AtomicInteger openStores = new AtomicInteger();
  private final AtomicInteger reopenings = new AtomicInteger();
  private volatile boolean reopenFails;
  private volatile boolean logIsDamaged;

  private FailingEngines(DataDirectory directory, NodeConfig config) {
    real = new DiskEngines(directory, config);
  }

  /**
   * Starts a node whose log and store can be made to fail.
   *
   * @param onMade gets the node's engines before they open a log or store
   */
  static CairnNode start(NodeConfig settings, Consumer<FailingEngines> onMade) {
    return CairnNode.start(
        settings,
        true,
        (opened, config) -> {
          FailingEngines failing = new FailingEngines(opened, config);
          onMade.accept(failing);
          return failing;
        });
  }

  void failFsyncs() {
    fsyncFails = true;
  }

  /** Blocks every sync of a log until the latch is open. */
  void holdFsyncs(CountDownLatch until) {
    fsyncWaits = until;
  }

  /** Blocks every read of the store that may go to the disk until the latch is open. */
  void holdReads(CountDownLatch until) {
    readWaits = until;
  }

  /** Makes every cursor of a store fail at its first step. */
  void failCursors() {
    cursorFails = true;
  }

  /** Runs the task whenever the expiry thread lists the deadlines of a store. */
  void onDeadlines(Runnable task) {
    onDeadlines = task;
  }

  /** Blocks the next copy of a store until the latch is open. */
  void holdNextCopy(CountDownLatch until) {
    nextCopyWaits.set(until);
  }

  /** Runs the task on the directory of each copy of a store, before its maker sees the copy. */
  void onCopied(Consumer<Path> task) {
    onCopied = task;
  }

  boolean hasAdapted() {
    return hasAdapted;
  }

  boolean hasBegunHeldCopy() {
    return nextCopyWaits.get() == null;
  }

  /** Makes the stores that are opened from now on look as if the wall clock had been set ahead. */
  void setWallClockAhead(Duration by) {
    wallAheadMillis = by.toMillis();
  }

  @Override
  public void prepareSnapshot(int shard, ReplicaHistory history, Function<Path, Shard.Copy> copy)
      throws IOException {
    if (snapshotsToFail.getAndDecrement() > 0) {
      throw new IOException("Auf dem Gerät ist kein Speicherplatz mehr verfügbar");
    }
    real.prepareSnapshot(shard, history, copy);
  }

  /** Makes the next split find a disk that is full for a moment, and that says so in German. */
  void failNextSplit() {
    snapshotsToFail.set(1);
  }

  @Override
  public boolean isOutOfSpace(int shard, Throwable failed) {
    return real.isOutOfSpace(shard, failed);
  }

  void plantNoInodes(boolean none) {
    noInodes = none;
  }

  @Override
  public boolean lacksInodes(boolean isSuspected) {
    return noInodes;
  }

  @Override
  public Placement.Disk disk() throws IOException {
    Placement.Disk planted = disk;
    return planted == null ? real.disk() : planted;
  }

  void plantFreeBytes(long bytes) {
    disk = new Placement.Disk(1L << 30, bytes);
  }

  /** The names of the threads that have asked a store for its number of keys. */
  Set<String> estimators() {
    return estimators;
  }

  @Override
  public void installSnapshot(int shard) {
    real.installSnapshot(shard);
  }

  /** The number of store cursors that are open. */
  int openCursors() {
    return openCursors.size();
  }

  int openStores() {
    return openStores.get();
  }

  /** Sets the disk space that the logs report; null reports the real one. */
  void plantSpace(@Nullable LogSpace planted) {
    space = planted;
  }

  /** Makes the logs report that space is getting low, while they still take puts. */
  void plantShortage() {
    isShort = true;
  }

  /** Makes the logs find the disk full after this number of records, without warning. */
  void leaveSpaceFor(long records) {
    appendsWithSpace.set(records);
  }

  /** Makes the next change of each log meet a read error. */
  void damageLogs() {
    logIsDamaged = true;
  }

  /** Makes each log fail as if its background thread had met an error. */
  void failLogsInBackground() {
    logFailed = true;
  }

  /** Makes the store refuse writes; null lets it accept them again. */
  void failApplies(StoreException.@Nullable Category category) {
    appliesToFail.set(Integer.MAX_VALUE);
    applyFails = category;
  }

  /** Makes the store refuse writes this number of times. */
  void failApplies(StoreException.Category category, int times) {
    appliesToFail.set(times);
    applyFails = category;
  }

  /** Makes the store refuse writes. Runs {@code onRefusal} each time, on the refused thread. */
  void failApplies(StoreException.Category category, Runnable onRefusal) {
    onRefusedApply = onRefusal;
    failApplies(category);
  }

  boolean appliesFail() {
    return applyFails != null;
  }

  private void maybeFailApply() {
    StoreException.Category category = applyFails;
    if (category != null) {
      if (appliesToFail.decrementAndGet() == 0) {
        applyFails = null;
      }
      onRefusedApply.run();
      throw new StoreException(category, "planted: the store is " + category);
    }
  }

  @Override
  public KeyValueStore openStore(int shard) {
    openStores.incrementAndGet();
    return wrap(KeyValueStore.class, real.openStore(shard));
  }

  @Override
  public KeyValueStore reopenStore(int shard, long logStartOffset, Consumer<KeyValueStore> replay) {
    reopenings.incrementAndGet();
    if (reopenFails) {
      throw new StoreException(StoreException.Category.FAILED, "planted: it cannot be opened");
    }
    KeyValueStore reopened = real.reopenStore(shard, logStartOffset, replay);
    openStores.incrementAndGet();
    return wrap(KeyValueStore.class, reopened);
  }

  void failReopenings(boolean fail) {
    reopenFails = fail;
  }

  /** The number of attempts to reopen a store. */
  int reopenings() {
    return reopenings.get();
  }

  @Override
  public ReplicaLog openLog(int shard) {
    return wrap(ReplicaLog.class, real.openLog(shard));
  }

  private <T> T wrap(Class<T> port, T wrapped) {
    return Reflection.newProxy(
        port,
        (proxy, method, arguments) -> {
          LogSpace planted = space;
          if (method.getName().equals("space") && planted != null) {
            return planted;
          }
          if (method.getName().equals("isShortOfSpace") && (isShort || planted != null)) {
            return isShort || planted != LogSpace.AVAILABLE;
          }
          if (port == KeyValueStore.class && method.getName().equals("close")) {
            openStores.decrementAndGet();
          }
          if (port == StoreCursor.class && method.getName().equals("close")) {
            openCursors.remove(wrapped);
          }
          beforeCall(method.getName());
          try {
            Object result = method.invoke(wrapped, arguments);
            if (method.getName().equals("checkpoint")) {
              onCopied.accept((Path) arguments[0]);
            }
            if (result instanceof ClockMark mark) {
              return new ClockMark(mark.millis(), mark.wallMillis() - wallAheadMillis);
            }
            if (result instanceof StoreCursor cursor) {
              openCursors.add(cursor);
              return wrap(StoreCursor.class, cursor);
            }
            return result;
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        });
  }

  private void beforeCall(String method) throws InterruptedException {
    switch (method) {
      case "fsync" -> {
        fsyncWaits.await();
        if (fsyncFails) {
          throw new ReplicaLog.LogFailedException("planted: the disk refuses to sync");
        }
      }
      case "append" -> {
        if (logIsDamaged) {
          throw new ReplicaLog.LogCorruptedException("planted: a segment cannot be read");
        }
        if (appendsWithSpace.getAndDecrement() <= 0) {
          throw new ReplicaLog.LogFullException("planted: the disk is full", new IOException());
        }
      }
      case "get", "scan" -> readWaits.await();
      case "estimateKeys" -> estimators.add(Thread.currentThread().getName());
      case "adapt" -> hasAdapted = true;
      case "deadlines" -> onDeadlines.run();
      case "checkpoint" -> {
        CountDownLatch until = nextCopyWaits.getAndSet(null);
        if (until != null) {
          until.await();
        }
      }
      case "next" -> {
        if (cursorFails) {
          throw new StoreException(StoreException.Category.CORRUPTION, "planted: a damaged block");
        }
      }
      case "apply" -> maybeFailApply();
      case "checkUsable" -> {
        if (logFailed) {
          throw new ReplicaLog.LogFailedException("planted: the disk failed in the background");
        }
      }
      default -> {}
    }
  }

  @Override
  public void close() {
    real.close();
  }
}
