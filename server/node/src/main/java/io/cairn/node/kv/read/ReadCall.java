package io.cairn.node.kv.read;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Limit;
import io.cairn.node.flow.Share;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.trace.Trace;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.StoredRecord;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.ExistsResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.Seen;
import io.cairn.v1.Value;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A read of one key. It looks into the pending tail first, then into the store's memory, then on
 * the store's disk. It changes threads only for the disk, or to wait.
 *
 * <p>An EVENTUAL read answers at once. A STRONG read answers only when it is <i>certain</i>: what
 * it saw is committed, so that the answer can never be lost, and no other replica has led the shard
 * meanwhile. The leader knows the latter at once if it holds a read lease, or if it <i>leads
 * alone</i>, which means that no other replica could be elected. Otherwise it needs a <i>round</i>:
 * a heartbeat that it sends after the read has arrived, and that all electable followers
 * acknowledge. A <i>session read</i> may be served by any replica that has everything that its
 * client has seen.
 *
 * <p>A {@code pendingOffset} is the offset of the operation that the read found in the pending
 * tail, or {@link ReadBarrier#NOTHING_PENDING} if it read the store, which has only committed data.
 */
public abstract class ReadCall<R> extends PendingRead implements DiskReads.DiskRead {
  private final Answers answers;
  private final Shards shards;
  private final DiskReads diskReads;
  private final Shard shard;
  private final byte[] key;
  private final Consistency level;

  /** For a session read: what the client has seen. Null for any other read. */
  private final @Nullable List<Seen> seen;

  private final int maxStalenessMillis;

  private final Share share;
  private final Caller<R> caller;

  // Captured before the key is read. ReadRule uses them to decide whether the read may answer at
  // once.
  private ReplicaStatus status;
  private long epoch;

  /** The number of rounds that the replica had begun. Any later round serves this read. */
  private long round;

  private boolean ledAlone;

  private @Nullable SessionRead session;

  /** True if the read has already waited for a transaction; see {@link #mustWait}. */
  private boolean waited;

  private @Nullable EarlyRound earlyRound;

  /** Keys that expire by this time count as absent, even if they have not been deleted yet. */
  private ReplicaStatus.Due overdue = ReplicaStatus.NOTHING_OVERDUE;

  private @Nullable Value found;

  private ReadCall(
      CallContext callContext,
      DiskReads diskReads,
      byte[] key,
      io.cairn.v1.Consistency level,
      List<Seen> allSeen,
      int maxStalenessMillis,
      long bytes,
      Caller<R> caller) {
    super(callContext.lanes().current(), caller.arrivedNanos());
    this.answers = callContext.answers();
    this.diskReads = diskReads;
    this.shards = callContext.shards();
    this.shard = shards.of(key);
    this.status = shard.status();
    this.key = key;
    this.level = RequestValidator.level(level);
    this.seen = level == io.cairn.v1.Consistency.CONSISTENCY_SESSION ? allSeen : null;
    this.maxStalenessMillis = maxStalenessMillis;
    this.share = new Share(callContext.admission(), bytes);
    this.caller = caller;
  }

  /** Answers with the value. */
  public static final class Get extends ReadCall<GetResponse> {
    public Get(
        CallContext callContext,
        DiskReads diskReads,
        GetRequest request,
        long bytes,
        Caller<GetResponse> caller) {
      super(
          callContext,
          diskReads,
          request.getKey().toByteArray(),
          request.getConsistency(),
          request.getSeenList(),
          request.getMaxStalenessMillis(),
          bytes,
          caller);
    }

    @Override
    GetResponse response(ResponseHeader header, @Nullable Value value) {
      GetResponse.Builder response = GetResponse.newBuilder().setHeader(header);
      if (value != null) {
        response.setValue(value);
      }
      return response.build();
    }

    @Override
    @Nullable Value neededOf(@Nullable Value value) {
      return value;
    }
  }

  /** Answers only whether the key exists. */
  public static final class Exists extends ReadCall<ExistsResponse> {
    private final int lockWaiters;

    public Exists(
        CallContext callContext,
        DiskReads diskReads,
        ExistsRequest request,
        int lockWaiters,
        long bytes,
        Caller<ExistsResponse> caller) {
      super(
          callContext,
          diskReads,
          request.getKey().toByteArray(),
          request.getConsistency(),
          request.getSeenList(),
          request.getMaxStalenessMillis(),
          bytes,
          caller);
      this.lockWaiters = lockWaiters;
    }

    @Override
    ExistsResponse response(ResponseHeader header, @Nullable Value value) {
      return ExistsResponse.newBuilder()
          .setHeader(header)
          .setExists(value != null)
          .setLockWaiters(lockWaiters)
          .build();
    }

    @Override
    @Nullable Value neededOf(@Nullable Value value) {
      return value == null ? null : Value.getDefaultInstance();
    }
  }

  abstract R response(ResponseHeader header, @Nullable Value value);

  /** Returns the part of the value that the answer needs. */
  abstract @Nullable Value neededOf(@Nullable Value value);

  /**
   * Starts the read. Runs on the thread that received the request, before the service's method
   * returns.
   */
  public void begin() {
    caller.whenEnded(share::end);
    shard.countReads(1, key);
    look();
  }

  private void look() {
    status = shard.status();
    epoch = status.epoch();
    round = status.round();
    ledAlone = status.leadsAlone();
    overdue = status.overdue();
    WriteResult.Refusal refusal = status.readRefusalOrNull(level);
    if (refusal != null) {
      onRefused(refusal);
      return;
    }
    if (seen != null) {
      Range keys = Range.only(Key.of(key));
      session =
          new SessionBounds(shards.table().metadata(), shard, keys, seen, maxStalenessMillis)
              .beginOrNull();
      if (session == null) {
        onRefused(WriteResult.Refusal.NOT_LEADER);
        return;
      }
    }
    if (mustWait()) {
      waited = true;
      // The read restarts when the transaction has ended. Only the leader waits.
      PendingRead unlocked =
          PendingRead.of(lane(), beganNanos(), this::look, this::onRefused, this::flush);
      shard.whenApplied(Lookup.only(key), trace().add(unlocked));
      return;
    }
    try {
      PendingTail.Entry entry = shard.pendingTail().newestOrNull(Key.of(key));
      if (entry != null) {
        found = Lookup.valueOrNull(entry, shard.clock());
        onFound(entry.expiryMillis(), entry.offset());
        return;
      }
      StoredRecord record = shard.store().getCached(key);
      if (record != null && record.isNotCached()) {
        readFromDisk();
      } else {
        onStored(record);
      }
    } catch (RejectedExecutionException closed) {
      onRefused(WriteResult.Refusal.NOT_SERVING);
    } catch (RuntimeException failed) {
      fail(failed);
    }
  }

  /**
   * Queues the read for a reader thread. If the read needs a round and the disk is answering
   * quickly, it asks for the round now, so that the network and the disk work at the same time. If
   * the disk is slow, the read asks only afterwards. By then a round that another read has asked
   * for has often made it certain too, so slow reads share their rounds.
   */
  private void readFromDisk() {
    if (!isCertain(ReadBarrier.NOTHING_PENDING) && diskReads.isQuick()) {
      earlyRound = trace().add(new EarlyRound());
      shard.whenCommitted(epoch, ReadBarrier.NOTHING_PENDING, earlyRound);
    }
    diskReads.add(this);
  }

  /**
   * A round that a read asks for before it goes to the disk. The round and the disk read run at the
   * same time, and whichever ends last continues the call. The round's own result is not used: the
   * call checks again whether the read is certain, and if not, waits for the replica as usual.
   */
  private final class EarlyRound extends PendingRead {
    private final AtomicBoolean hasOneEnded = new AtomicBoolean();

    EarlyRound() {
      super(ReadCall.this.lane(), caller.arrivedNanos());
    }

    /**
     * Notes the end of the disk read. Returns true if the round has ended before. May be called
     * from any thread.
     */
    boolean onRead() {
      return hasOneEnded.getAndSet(true);
    }

    /** Notes the end of the round. Returns true if the disk read has ended before. */
    @Override
    protected boolean takesAnswer() {
      return hasOneEnded.getAndSet(true);
    }

    @Override
    protected void onReadable() {
      respondOrAsk(ReadBarrier.NOTHING_PENDING);
    }

    @Override
    protected void onRefused(WriteResult.Refusal reason) {
      respondOrAsk(ReadBarrier.NOTHING_PENDING);
    }

    @Override
    protected void flush() {
      caller.flush();
    }
  }

  /**
   * True if the read must wait for a prepared transaction over several shards that may write the
   * key. A client may already know that it committed. The read waits only once, because
   * transactions prepared later do not matter.
   */
  private boolean mustWait() {
    return !shard.transactions().lockNothing()
        && !waited
        && (session != null || level == Consistency.STRONG)
        && shard.transactions().mayWrite(Key.of(key));
  }

  @Override
  public int keyCount() {
    return 1;
  }

  @Override
  public void announce(HintBatch batch) {
    batch.add(shard, key);
  }

  /** Reads from the disk. Runs on a reader thread. */
  @Override
  public void read() {
    if (caller.isGone()) {
      return;
    }
    try {
      onStored(shard.store().get(key));
    } catch (RuntimeException failed) {
      fail(failed);
    }
  }

  @Override
  public void finish() {
    caller.flush();
  }

  @Override
  public long deadlineNanos() {
    return caller.deadlineNanos();
  }

  @Override
  public Trace trace() {
    return caller.trace();
  }

  @Override
  public void shed(Limit limit) {
    answers.refuseRead(caller, Answers.shedRead(limit));
  }

  @Override
  public boolean isAbandoned() {
    return caller.isGone();
  }

  private void onStored(@Nullable StoredRecord record) {
    found = Lookup.valueOrNull(record, shard.clock());
    onFound(record == null ? 0 : record.expiryMillis(), ReadBarrier.NOTHING_PENDING);
  }

  private void onFound(long expiryMillis, long pendingOffset) {
    if (expiryMillis != 0 && level == Consistency.STRONG) {
      overdue = OverdueKeys.forStrongRead(shard, overdue);
    }
    if (found != null && OverdueKeys.isOverdue(expiryMillis, overdue)) {
      found = null;
      if (session != null || level == Consistency.STRONG) {
        new OverdueKeys(shard, lane(), diskReads, answers)
            .delete(List.of(Key.of(key)), overdue, this::onExpired);
        return;
      }
    }
    respondWhenCertain(pendingOffset);
  }

  private void onExpired(@Nullable FailureStatus failure) {
    if (failure == null) {
      onReadable();
    } else {
      answers.refuseRead(caller, failure);
    }
    caller.flush();
  }

  /**
   * Answers an EVENTUAL read at once, a STRONG read if {@link ReadRule} allows it, and a session
   * read if {@link SessionRead} does. Otherwise the replica first confirms that it still leads and
   * that what the read saw is committed. A follower cannot confirm that, and refuses the read.
   */
  private void respondWhenCertain(long pendingOffset) {
    if (!shards.of(key).equals(shard)) { // the shard was split before or during the read
      onRefused(WriteResult.Refusal.MOVED);
      return;
    }
    found = neededOf(found);
    // Charged before the wait, in which thousands of reads may hold their values.
    if (!share.tryGrowByValue(found == null ? 0 : found.getData().size())) {
      answers.refuseRead(caller, answers.notAdmitted(Failure.OVERLOADED));
      return;
    }
    if (earlyRound == null || earlyRound.onRead()) {
      respondOrAsk(pendingOffset);
    }
  }

  /** Answers if the read is certain, and otherwise asks the replica to call back when it is. */
  private void respondOrAsk(long pendingOffset) {
    if (isCertain(pendingOffset)) {
      onReadable();
    } else {
      shard.whenCommitted(epoch, round, pendingOffset, trace().add(this));
    }
  }

  private boolean isCertain(long pendingOffset) {
    if (session != null ? session.mayAnswer(pendingOffset) : level == Consistency.EVENTUAL) {
      return true;
    }
    // A confirmed later round is as good as having led alone. The status objects are compared
    // because the shard's replica may have been replaced, and the store that was read must be that
    // of the replica whose leadership is confirmed.
    boolean hasLed = ledAlone || status.hasLedAfter(round);
    return status.equals(shard.status())
        && ReadRule.mayAnswer(status, epoch, hasLed, pendingOffset, System::nanoTime);
  }

  @Override
  protected void onReadable() {
    if (caller.isGone()) {
      return;
    }

    caller.answer(response(answers.header(shard), found));
  }

  @Override
  protected void onRefused(WriteResult.Refusal reason) {
    answers.refuseRead(caller, answers.of(reason, shard));
  }

  private void fail(RuntimeException failed) {
    answers.refuseRead(caller, answers.ofUnread(failed));
  }

  @Override
  protected void flush() {
    caller.flush();
  }
}
