package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.Advice;
import io.cairn.node.data.NodeStartException;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.storage.ClockMark;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a shard's log and store, checks that they belong together, and recovers the replica from
 * them. Committed records that the store lacks are replayed into it. Failures are turned into
 * messages that tell the operator what to do.
 */
final class ShardOpener {
  private static final Logger LOG = LoggerFactory.getLogger(ShardOpener.class);

  /** The longest time that the replay waits for a store that is full or busy. */
  private static final long TIMEOUT_SECONDS = 300;

  private static final String START_AGAIN =
      "Nothing is lost: see that its disk has free space, then start again.";

  private ShardOpener() {}

  /**
   * Opens log and store. If it throws, both are closed again.
   *
   * @throws NodeStartException if log or store cannot be opened, or do not belong together
   */
  static RunningReplica open(RunningReplica.Dependencies dependencies) {
    int number = dependencies.shard();
    Engines engines = dependencies.node().engines;
    KeyValueStore store = null;
    ReplicaLog log = null;
    try {
      engines.checkFolder(number);
      engines.installSnapshot(number);
      store = engines.openStore(number);
      log = engines.openLog(number);
      engines.checkLog(number, log.endOffset());
      Replica replica = recover(dependencies, store, log);
      return new RunningReplica(dependencies, replica, log, store);
    } catch (RuntimeException failed) {
      closeQuietly(log, failed);
      dependencies.account().close();
      closeQuietly(store, failed);
      throw explained(number, failed);
    } catch (Error failed) {
      closeQuietly(log, failed);
      closeQuietly(store, failed);
      throw failed;
    }
  }

  /** Explains the failure to the operator. Returns the exception itself if it is a bug. */
  private static RuntimeException explained(int number, RuntimeException failed) {
    if (failed instanceof StoreException refused && StoreWriter.mayPass(refused)) {
      return new NodeStartException(
          "Shard " + number + " cannot be opened now: " + failed.getMessage() + ". " + START_AGAIN,
          failed);
    }
    if (failed instanceof StoreException
        || failed instanceof ReplicaLog.LogFailedException
        || failed instanceof CorruptRecordException
        || failed instanceof IllegalStateException) {
      String advice = Advice.after(failed);
      if (advice.isEmpty() && DamagedShards.isCauseOf(failed)) {
        String part = failed instanceof StoreException ? "store" : "log";
        advice = " The " + part + " is damaged. " + Advice.KEEP;
      }
      return new NodeStartException(
          "Shard " + number + " cannot be opened: " + failed.getMessage() + "." + advice, failed);
    }
    return failed;
  }

  /** Refuses a log and a store of which one has lost data. */
  private static NodeStartException mismatch(String sentence) {
    return new NodeStartException(
        sentence + ". " + Advice.KEEP, new ReplicaLog.LogCorruptedException(sentence));
  }

  private static Replica recover(
      RunningReplica.Dependencies dependencies, KeyValueStore store, ReplicaLog log) {
    int number = dependencies.shard();
    long applied = store.appliedOffset();
    if (log.endOffset() < applied) {
      throw mismatch(
          "The log of shard "
              + number
              + " ends at offset "
              + log.endOffset()
              + ", before offset "
              + applied
              + " that its store holds: the log lost data or was replaced");
    }
    if (log.startOffset() > applied) {
      throw mismatch(
          "The log of shard "
              + number
              + " begins at offset "
              + log.startOffset()
              + ", after offset "
              + applied
              + " where its store ends: what lies between is missing");
    }
    // Everything in the log is committed if no other node can ever have led the shard.
    boolean isAlone = dependencies.node().config.cluster() == null;
    Replica replica =
        new Replica(
            dependencies.node().self,
            number,
            options(dependencies.node().config),
            new RecoveredState(
                log.startOffset(),
                log.endOffset(),
                log.lastRecordCrc(),
                log.epochHistory(),
                applied,
                store.flushedOffset(),
                isAlone
                    ? log.endOffset()
                    : dependencies.node().engines.commitMark(number).highWatermark(log, applied),
                dependencies.reopened(),
                clockOf(store),
                store.systemEntries().stream()
                    .map(entry ->
                        new OpenTransactions.Entry(Key.of(entry.key()), Key.of(entry.value())))
                    .toList()),
            dependencies.account());
    long from = replica.recoverFromOffset();
    if (from < log.endOffset()) {
      replay(dependencies, replica, store, log, from);
      LOG.info(
          "Shard {} recovered its log from offset {} to {}, of which {} were not in the store",
          number,
          from,
          log.endOffset(),
          log.endOffset() - applied);
    }
    return replica;
  }

  private static ShardClock.Mark clockOf(KeyValueStore store) {
    ClockMark mark = store.clockMarkOrNull();
    return mark == null
        ? ShardClock.Mark.NONE
        : new ShardClock.Mark(mark.millis(), mark.wallMillis());
  }

  private static void replay(
      RunningReplica.Dependencies dependencies,
      Replica replica,
      KeyValueStore store,
      ReplicaLog log,
      long from) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    try (ReplicaLog.Reader reader = log.read(from);
        StoreWriter writer = new StoreWriter(dependencies.shard(), store)) {
      // Recovery has no other effects.
      Consumer<Effect> addToStore = effect -> writer.add(((Effect.Apply) effect).record());
      for (LogRecord record = reader.nextOrNull(); record != null; record = reader.nextOrNull()) {
        replica.step(new Input.Recovered(record), addToStore);
        checkHeap(dependencies.account().usedByNodeBytes(), heapBytes);
        if (writer.isFull()) {
          apply(replica, writer);
        }
      }
      apply(replica, writer);
    }
  }

  /** Without {@link CommitMarks}, all that the stores lack must wait in the heap for a leader. */
  private static void checkHeap(long usedBytes, long heapBytes) {
    if (usedBytes > heapBytes * 2 / 3) {
      throw new NodeStartException(
          "The logs have more recent writes than this heap can replay, because an earlier release or"
              + " a node with a larger heap was killed here. Nothing is lost: start once with a larger CAIRN_HEAP.");
    }
  }

  private static void apply(Replica replica, StoreWriter writer) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    writer.apply(() -> {
      if (Thread.interrupted()) {
        throw NodeStartException.interrupted(new InterruptedException());
      }
      if (System.nanoTime() - deadline > 0) {
        throw new NodeStartException(
            writer.problemOrNull()
                + ". This lasted "
                + TIMEOUT_SECONDS
                + " s while its log was replayed. "
                + START_AGAIN);
      }
      return false;
    });
    replica.step(new Input.Applied(writer.endOffset()), effect -> {});
  }

  /** Returns the limits of a replica that has the node's whole budget to itself. */
  private static ReplicaOptions options(NodeConfig config) {
    ReplicaOptions.Replication normal = ReplicaOptions.Replication.defaults();
    return new ReplicaOptions(
        config.log().maxRecordBytes(),
        config.limits().maxUnappliedBytes(),
        config.log().maxUnsyncedRecords(),
        config.limits().maxWaitingReads(),
        ReplicaOptions.DEFAULT_MAX_PENDING_RANGES,
        config.log().retryWindowOperations(),
        config.log().retryWindowBytes(),
        new ReplicaOptions.Replication(
            (int) (config.replication().lagTimeoutMillis() / Shards.TICK_MILLIS),
            normal.isrRejoinTicks(),
            normal.silenceTicks(),
            normal.proposalTicks(),
            normal.resendTicks(),
            config.replication().maxInFlightBytes(),
            normal.readBytes(),
            normal.restTicks()));
  }

  private static void closeQuietly(@Nullable AutoCloseable resource, Throwable reason) {
    if (resource != null) {
      try {
        resource.close();
      } catch (Exception failed) {
        reason.addSuppressed(failed);
      }
    }
  }
}
