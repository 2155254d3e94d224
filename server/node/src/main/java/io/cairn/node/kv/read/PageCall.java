package io.cairn.node.kv.read;

import com.google.protobuf.UnsafeByteOperations;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.PageLimits;
import io.cairn.node.flow.Limit;
import io.cairn.node.flow.Share;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.node.shard.Shards;
import io.cairn.node.trace.Trace;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.NotCachedException;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreCursor;
import io.cairn.v1.Entry;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A short scan of one shard, with one answer. It sees what a {@link ScanCall} would, but it holds
 * its snapshot only while it fills the answer, so it needs no place among the open scans. The event
 * loop reads a small page of cached data itself. Any other waits in the queue of the multi-gets.
 */
public final class PageCall extends PendingRead implements DiskReads.DiskRead {
  /** Approximate bytes of an entry in the answer, besides its key and value. */
  private static final int ENTRY_BYTES = 40;

  private final Shards shards;
  private final Answers answers;
  private final DiskReads readers;
  private final PageRequest request;
  private final Caller<PageResponse> caller;
  private final Share share;
  private final int maxBytes;
  private final ScanRange range;
  private final ShardTable.Part part;
  private final ScanView view;

  public PageCall(
      CallContext callContext,
      ReadPool pool,
      PageRequest request,
      long bytes,
      Caller<PageResponse> caller,
      int maxAnswerBytes) {
    super(callContext.lanes().current(), caller.arrivedNanos());
    shards = callContext.shards();
    answers = callContext.answers();
    readers = pool.multiReaders();
    this.request = request;
    this.caller = caller;
    share = new Share(callContext.admission(), bytes);
    maxBytes = Math.min(maxAnswerBytes, PageLimits.BYTES);
    range =
        Ranges.of(
            request.getRange(), request.getReverse(), request.getAfter(), request.getKeysOnly());
    ShardTable table = shards.table();
    part = table.firstPart(range);
    view =
        ScanView.of(
            table,
            part,
            request.getConsistency(),
            request.getSeenList(),
            request.getMaxStalenessMillis());
  }

  /** Starts the read, on the thread that received the request. */
  public void begin() {
    caller.whenEnded(share::end);
    WriteResult.Refusal refusal = view.refusalOrNull(part.shard());
    if (range.isEmpty()) {
      caller.answer(PageResponse.newBuilder().setHeader(answers.header(List.of())).build());
    } else if (refusal != null) {
      onRefused(refusal);
    } else if (view == ScanView.NEWEST) {
      part.shard().whenApplied(Ranges.selection(part.range()), trace().add(this));
    } else {
      onReadable();
    }
  }

  @Override
  protected void onReadable() {
    Shard shard = part.shard();
    shard.countReads(1, part.range().start());
    boolean copiesTail = view == ScanView.PENDING_TOO && !shard.pendingTail().hasNoEntries();
    if (!copiesTail
        && request.getLimit() <= MultiGetCall.QUICK_KEYS
        && tryRead(KeyValueStore::scanCached)) {
      return;
    }
    try {
      readers.add(this);
    } catch (RejectedExecutionException closed) {
      refuse(answers.notAdmitted(Failure.SHUTTING_DOWN));
    }
  }

  @Override
  public void read() {
    var _ = tryRead(KeyValueStore::scan);
  }

  /** Returns false if a reader thread must begin again. */
  private boolean tryRead(BiFunction<KeyValueStore, ScanRange, StoreCursor> scan) {
    if (caller.isGone()) {
      return true;
    }
    try (ShardCursor cursor = view.openOrNull(part, beganNanos(), share, scan)) {
      if (cursor == null) {
        refuse(answers.notAdmitted(Failure.OVERLOADED));
      } else if (shards.table().has(part)) {
        fill(cursor);
      } else {
        onRefused(WriteResult.Refusal.MOVED);
      }
    } catch (NotCachedException _) {
      return false;
    } catch (RuntimeException failed) {
      refuse(ScanCall.isRevoked(failed) ? ScanCall.REVOKED : answers.ofUnread(failed));
    }
    return true;
  }

  private void fill(ShardCursor cursor) {
    PageResponse.Builder page = PageResponse.newBuilder();
    List<Key> overdue = new ArrayList<>();
    long bytes = 0;
    while (page.getEntriesCount() < request.getLimit() && bytes <= maxBytes && cursor.next()) {
      bytes += ENTRY_BYTES + cursor.key().length;
      if (cursor.isOverdue()) {
        overdue.add(Key.of(cursor.key()));
        continue;
      }
      Entry.Builder entry =
          Entry.newBuilder().setKey(UnsafeByteOperations.unsafeWrap(cursor.key()));
      if (!range.keysOnly()) {
        entry.setValue(cursor.value());
        bytes += cursor.value().getData().size();
      }
      page.addEntries(entry);
    }
    Shard shard = part.shard();
    ScanRange rest = ShardTable.restOrNull(range, part);
    if (rest != null && page.getEntriesCount() < request.getLimit()) {
      page.setRest(Ranges.toWire(rest));
    }
    PageResponse answer =
        page.setRead(
                Answers.seen(shard, Ranges.keys(part.range())).toBuilder()
                    .setOffset(cursor.appliedOffset()))
            .setHeader(answers.header(shard))
            .build();
    if (Math.max(bytes, answer.getSerializedSize()) > maxBytes) {
      refuse(
          FailureStatus.ofRead(
              Failure.ANSWER_TOO_LARGE,
              "The page would have more than " + maxBytes + " bytes: use Scan, or a lower limit."));
    } else if (!share.tryGrowByValue(bytes)) {
      refuse(answers.notAdmitted(Failure.OVERLOADED));
    } else if (overdue.isEmpty() || view == ScanView.PENDING_TOO) {
      caller.answer(answer);
    } else {
      new OverdueKeys(shard, lane(), readers, answers)
          .delete(overdue, cursor.overdue(), failure -> onDeleted(answer, failure));
    }
  }

  private void onDeleted(PageResponse answer, @Nullable FailureStatus failure) {
    if (failure == null) {
      caller.answer(answer);
    } else {
      refuse(failure);
    }
    caller.flush();
  }

  @Override
  protected void onRefused(WriteResult.Refusal reason) {
    refuse(answers.of(reason, part.shard()));
  }

  @Override
  public void shed(Limit limit) {
    refuse(Answers.shedRead(limit));
  }

  private void refuse(FailureStatus status) {
    answers.refuseRead(caller, status);
  }

  @Override
  public void finish() {
    caller.flush();
  }

  @Override
  protected void flush() {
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
  public boolean isAbandoned() {
    return caller.isGone();
  }
}
