package io.cairn.node.kv.read;

import io.cairn.node.flow.OpenScans;
import io.cairn.node.flow.ScanMemory;
import io.cairn.node.flow.Share;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.ScanQuery;
import java.util.concurrent.Executor;

/**
 * Opens scans, if one of the few slots in {@link OpenScans} is free. Each {@link ScanCall} then
 * runs on the scan threads.
 */
public final class Scans {
  private final CallContext callContext;
  private final Executor scanners;
  private final Executor readers;
  private final CurrentLeaders leaders;

  private final HeldCursors heldCursors;
  private final OpenScans openScans;
  private final ScanMemory memory;

  public Scans(Forwarder forwarder, ReadPool pool, NodeMetrics metrics, int maxScans) {
    callContext = forwarder.callContext();
    leaders = new CurrentLeaders(forwarder);
    scanners = pool.scanners();
    readers = pool.multiReaders();
    heldCursors = pool.heldCursors();

    openScans = new OpenScans(maxScans, callContext.admission(), System::nanoTime);
    memory = new ScanMemory(3 * callContext.admission().mostBytes(), System::nanoTime);
    callContext.shards().onTick(memory::onTick);
    metrics.gauge("cairn.scans.open", "", "Scans that are open", openScans::count);
  }

  /**
   * @param bytes the memory reserved for two of the scan's messages in the node's budget. The
   *     copies that a scan makes when it opens are charged in addition.
   */
  public void begin(ScanQuery query, long bytes, ScanSink<?> sink) {
    sink.chargeTo(memory);
    Share share = new Share(callContext.admission(), bytes);
    OpenScans.Place place = openScans.takeOrNull();
    if (place == null) {
      share.end();
      callContext.answers().refuseRead(sink, openScans.tooMany());
      return;
    }
    place.holds(share);
    ScanCall.Selection selection =
        new ScanCall.Selection(
            Ranges.of(query.range(), query.reverse(), query.after(), sink.keysOnly()),
            query.maxEntries(),
            part ->
                ScanView.of(
                    callContext.shards().table(),
                    part,
                    query.consistency(),
                    query.seen(),
                    query.maxStalenessMillis()),
            query.partial());
    ScanCall call =
        new ScanCall(
            callContext.shards()::table,
            selection,
            callContext.lanes().current(),
            sink,
            callContext.answers(),
            scanners,
            readers,
            share,
            place);
    if (query.isSnapshotRead()) {
      call.makeSnapshotRead(leaders);
    }
    if (query.snapshotId() == 0) {
      call.begin();
      return;
    }
    HeldCursors.Held held = heldCursors.takeOrNull(query.snapshotId(), selection.range());
    if (held == null) {
      call.refuse(HeldCursors.NOT_HELD);
    } else {
      call.begin(held);
    }
  }
}
