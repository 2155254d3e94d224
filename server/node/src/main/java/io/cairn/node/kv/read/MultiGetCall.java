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
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.node.shard.Shards;
import io.cairn.node.trace.Trace;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.StoredRecord;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.Value;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A read of several keys, on all the shards that they belong to. It reads each key as a {@link
 * ReadCall} does, so a small one goes to a reader thread only from the first key that needs the
 * disk. Its share of the node's memory budget grows with each value that it finds.
 */
public final class MultiGetCall {
  /** The most keys, and bytes of values, that an event loop reads itself. */
  static final int QUICK_KEYS = 128;

  private static final int QUICK_BYTES = 64 << 10;

  /** The keys of one shard. */
  private static final class Part {
    final Shard shard;

    /** The positions of the keys in the request. */
    final List<Integer> places = new ArrayList<>();

    /** The number of keys that have been read. */
    int readCount;

    /** The newest offset that the call saw in the pending tail. */
    long newestSeen = ReadBarrier.NOTHING_PENDING;

    // Captured before the keys are read. ReadRule uses them to decide whether the read may answer
    // at once.
    long epoch;
    boolean ledAlone;
    ReplicaStatus.Due overdue = ReplicaStatus.NOTHING_OVERDUE;
    final List<Key> overdueKeys = new ArrayList<>();

    /** Null unless the client asks for session reads. */
    @Nullable SessionRead session;

    private Key first = Key.EMPTY;
    private Key last = Key.EMPTY;

    Part(Shard shard) {
      this.shard = shard;
    }

    void add(int place, Key key) {
      first = places.isEmpty() || key.compareTo(first) < 0 ? key : first;
      last = key.compareTo(last) > 0 ? key : last;
      places.add(place);
    }

    /** Returns the smallest range with all the keys. */
    Range keys() {
      return new Range(first, Range.only(last).end());
    }
  }

  private final MultiGetRequest request;
  private final Caller<MultiGetResponse> caller;
  private final Map<Shard, Part> parts = new LinkedHashMap<>();
  private final Shards shards;
  private final ReplyLane lane;
  private final Share share;
  private final Answers answers;
  private final int maxAnswerBytes;
  private final Consistency level;
  private final AtomicBoolean answered = new AtomicBoolean();
  private final AtomicInteger waitingShards = new AtomicInteger(1);

  /**
   * The number of shards whose transactions must end before the keys are read, plus one while they
   * are being counted.
   */
  private final AtomicInteger locked = new AtomicInteger(1);

  private final byte[][] keys;
  private final @Nullable Value[] values;
  private long valueBytes;
  private boolean hasNotedLeaders;

  public MultiGetCall(
      CallContext callContext,
      MultiGetRequest request,
      long bytes,
      Caller<MultiGetResponse> caller,
      int maxAnswerBytes) {
    this.request = request;
    this.caller = caller;
    this.lane = callContext.lanes().current();
    this.share = new Share(callContext.admission(), bytes);
    this.answers = callContext.answers();
    this.maxAnswerBytes = maxAnswerBytes;
    level = RequestValidator.level(request.getConsistency());
    keys = new byte[request.getKeysCount()][];
    values = new Value[keys.length];
    shards = callContext.shards();
    ShardTable table = shards.table();
    for (int i = 0; i < values.length; i++) {
      keys[i] = request.getKeys(i).toByteArray();
      parts.computeIfAbsent(table.of(keys[i]), Part::new).add(i, Key.of(keys[i]));
    }
    caller.whenEnded(share::end);
  }

  public void begin(DiskReads readers) {
    parts.values().forEach(part -> part.shard.countReads(part.places.size(), anyKey(part)));
    if (level == Consistency.STRONG || isSession()) {
      parts.values().forEach(part -> awaitWriters(part, readers));
    }
    mayRead(readers);
  }

  private byte[] anyKey(Part part) {
    int place = part.places.get(ThreadLocalRandom.current().nextInt(part.places.size()));
    return keys[place];
  }

  /** Waits for transactions over several shards that may write a key, as {@link ReadCall} does. */
  private void awaitWriters(Part part, DiskReads readers) {
    Shard shard = part.shard;
    if (shard.transactions().lockNothing()) {
      return;
    }
    List<KeySelection.Range> written = new ArrayList<>();
    for (int place : part.places) {
      if (shard.transactions().mayWrite(Key.of(keys[place]))) {
        written.addAll(Lookup.only(keys[place]).ranges());
      }
    }
    if (!written.isEmpty()) {
      locked.incrementAndGet();
      shard.whenApplied(KeySelection.of(written), barrier(shard, () -> mayRead(readers)));
    }
  }

  private void mayRead(DiskReads readers) {
    if (locked.decrementAndGet() > 0 || answered.get()) {
      return;
    }
    if (keys.length <= QUICK_KEYS && read(readers, true)) {
      return;
    }
    try {
      readers.add(new AllKeys(readers));
    } catch (RejectedExecutionException closed) {
      refuse(answers.notAdmitted(Failure.SHUTTING_DOWN));
    }
  }

  /** The call's place in the queue of the reader threads. */
  private final class AllKeys implements DiskReads.DiskRead {
    private final DiskReads readers;

    AllKeys(DiskReads readers) {
      this.readers = readers;
    }

    @Override
    public void read() {
      var _ = MultiGetCall.this.read(readers, false);
      caller.flush();
    }

    @Override
    public int keyCount() {
      return keys.length - parts.values().stream().mapToInt(part -> part.readCount).sum();
    }

    @Override
    public void announce(HintBatch batch) {
      for (Part part : parts.values()) {
        part.places
            .subList(part.readCount, part.places.size())
            .forEach(place -> batch.add(part.shard, keys[place]));
      }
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
      refuse(Answers.shedRead(limit));
    }

    @Override
    public void finish() {
      caller.flush();
    }

    @Override
    public boolean isAbandoned() {
      return caller.isGone();
    }
  }

  /**
   * Reads the keys that are left. Returns false if a reader thread must continue.
   *
   * @param isQuick true on a thread that must not wait for the disk, or copy much
   */
  private boolean read(DiskReads readers, boolean isQuick) {
    if (caller.isGone()) {
      return true;
    }
    try {
      if (hasNotedLeaders || noteWhoLeads()) {
        hasNotedLeaders = true;
        for (Part part : parts.values()) {
          if (!readKeys(part, isQuick)) {
            return false;
          }
        }
        refuseIfMoved();
      }
    } catch (RuntimeException failed) {
      refuse(answers.ofUnread(failed));
    }
    if (!answered.get()) {
      awaitCommitted(readers);
    }
    return true;
  }

  /**
   * Notes each shard's epoch and leadership. Refuses the call and returns false if one of the
   * shards cannot be read here.
   */
  private boolean noteWhoLeads() {
    for (Part part : parts.values()) {
      ReplicaStatus status = part.shard.status();
      part.epoch = status.epoch();
      part.ledAlone = status.leadsAlone();
      part.overdue = status.overdue();
      if (level == Consistency.STRONG) {
        part.overdue = OverdueKeys.forStrongRead(part.shard, part.overdue);
      }
      WriteResult.Refusal refusal = status.readRefusalOrNull(level);
      if (refusal == null && isSession()) {
        part.session =
            new SessionBounds(
                    shards.table().metadata(),
                    part.shard,
                    part.keys(),
                    request.getSeenList(),
                    request.getMaxStalenessMillis())
                .beginOrNull();
        refusal = part.session == null ? WriteResult.Refusal.NOT_LEADER : null;
      }
      if (refusal != null) {
        refuse(answers.of(refusal, part.shard));
        return false;
      }
    }
    return true;
  }

  private boolean isSession() {
    return request.getConsistency() == io.cairn.v1.Consistency.CONSISTENCY_SESSION;
  }

  /**
   * Refuses the call if a key now belongs to another shard. A shard may have been split before or
   * while its keys were read.
   */
  private void refuseIfMoved() {
    ShardTable now = shards.table();
    for (Part part : parts.values()) {
      for (int place : part.places) {
        if (!now.of(keys[place]).equals(part.shard)) {
          refuse(answers.of(WriteResult.Refusal.MOVED, part.shard));
          return;
        }
      }
    }
  }

  /** Reads the keys of a shard, unless the call is refused before. Returns as {@link #read}. */
  private boolean readKeys(Part part, boolean isQuick) {
    for (; part.readCount < part.places.size() && !answered.get(); part.readCount++) {
      if ((isQuick && valueBytes > QUICK_BYTES)
          || !readKey(part, part.places.get(part.readCount), isQuick)) {
        return false;
      }
    }
    return true;
  }

  /** Returns false if a quick read would need the disk. */
  private boolean readKey(Part part, int place, boolean isQuick) {
    Key key = Key.of(keys[place]);
    Shard shard = part.shard;
    PendingTail.Entry entry = shard.pendingTail().newestOrNull(key);
    if (entry != null) {
      part.newestSeen = Math.max(part.newestSeen, entry.offset());
      if (!isOverdue(part, key, entry.expiryMillis())) {
        keep(place, Lookup.valueOrNull(entry, shard.clock()));
      }
      return true;
    }
    StoredRecord record =
        isQuick ? shard.store().getCached(keys[place]) : shard.store().get(keys[place]);
    if (record != null && record.isNotCached()) {
      return false;
    }
    if (record != null && !isOverdue(part, key, record.expiryMillis())) {
      keep(place, Lookup.valueOrNull(record, shard.clock()));
    }
    return true;
  }

  /** Also notes the key if it is. */
  private static boolean isOverdue(Part part, Key key, long expiryMillis) {
    return OverdueKeys.isOverdue(expiryMillis, part.overdue) && part.overdueKeys.add(key);
  }

  /**
   * Keeps a value for the answer. If the values exceed the answer's size limit or the node's memory
   * budget, refuses the call.
   */
  private void keep(int index, @Nullable Value value) {
    if (value != null) {
      values[index] = value;
      valueBytes += value.getSerializedSize();
      if (valueBytes > maxAnswerBytes) {
        refuse(Answers.tooLarge(maxAnswerBytes));
      } else if (!share.tryGrow(value.getSerializedSize())) {
        refuse(answers.notAdmitted(Failure.OVERLOADED));
      }
    }
  }

  private void awaitCommitted(DiskReads readers) {
    if (level == Consistency.STRONG || isSession()) {
      for (Part part : parts.values()) {
        if (!part.overdueKeys.isEmpty()) {
          waitingShards.incrementAndGet();
          new OverdueKeys(part.shard, lane, readers, answers)
              .delete(part.overdueKeys, part.overdue, this::onExpired);
        }
        SessionRead session = part.session;
        boolean certain =
            session != null
                ? session.mayAnswer(part.newestSeen)
                : ReadRule.mayAnswer(
                    part.shard.status(),
                    part.epoch,
                    part.ledAlone,
                    part.newestSeen,
                    System::nanoTime);
        if (!certain) {
          waitingShards.incrementAndGet();
          part.shard.whenCommitted(
              part.epoch, part.newestSeen, barrier(part.shard, this::countDown));
        }
      }
    }
    countDown();
  }

  private void onExpired(@Nullable FailureStatus failure) {
    if (failure == null) {
      countDown();
    } else {
      refuse(failure);
    }
    caller.flush();
  }

  /** Returns a wait for a shard's replica, whose refusal ends the call. */
  private PendingRead barrier(Shard shard, Runnable then) {
    Consumer<WriteResult.Refusal> onRefused = reason -> refuse(answers.of(reason, shard));
    return caller
        .trace()
        .add(PendingRead.of(lane, System.nanoTime(), then, onRefused, caller::flush));
  }

  private void countDown() {
    if (waitingShards.decrementAndGet() == 0) {
      respond();
    }
  }

  private void respond() {
    MultiGetResponse.Builder response =
        MultiGetResponse.newBuilder().setHeader(answers.header(List.copyOf(parts.keySet())));
    for (Value value : values) {
      response.addValues(
          value == null
              ? OptionalValue.getDefaultInstance()
              : OptionalValue.newBuilder().setValue(value).build());
    }
    parts.values().forEach(part -> response.addSeen(Answers.seen(part.shard, part.keys())));
    MultiGetResponse built = Answers.fittedOrNull(response.build(), maxAnswerBytes);
    if (built == null) {
      refuse(Answers.tooLarge(maxAnswerBytes));
    } else if (answered.compareAndSet(false, true)) {
      caller.answer(built);
    }
  }

  private void refuse(FailureStatus status) {
    if (answered.compareAndSet(false, true) && !caller.isGone()) {
      answers.refuseRead(caller, status);
    }
  }
}
