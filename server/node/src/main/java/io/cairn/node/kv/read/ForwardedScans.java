package io.cairn.node.kv.read;

import io.cairn.api.Failure;
import io.cairn.client.Relay;
import io.cairn.node.access.Principals;
import io.cairn.node.flow.OpenScans;
import io.cairn.node.flow.Share;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.forward.Forwards;
import io.cairn.node.forward.Routing;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.CallDefinition;
import io.cairn.node.request.ScanQuery;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;

/**
 * Continues the scans that this node cannot read, or no longer can. They have slots of their own,
 * because each may need one of the others for the shards of this node.
 */
public final class ForwardedScans {

  private final Forwarder forwarder;
  private final CallContext callContext;
  private final OpenScans slots;

  /** A scan is charged only from its first message on, so few may wait for that at once. */
  private final Semaphore starts = new Semaphore(8, true);

  public ForwardedScans(Forwarder forwarder, int maxScans) {
    this.forwarder = forwarder;
    callContext = forwarder.callContext();
    slots = new OpenScans(maxScans, callContext.admission(), System::nanoTime);
  }

  /** Returns a call whose scans begin on this node, and are passed on if they fail here. */
  public CallDefinition<ScanQuery, ScanSink<?>> addTo(
      CallDefinition<ScanQuery, ScanSink<?>> own, Forwards via) {
    return own.withAction((query, bytes, sink) -> {
      if (query.snapshotId() == 0 && via.routing().forwards(query.partial())) {
        String principal = Principals.current();
        sink.setSuccessor(failure ->
            forwarder.mayOvercome(failure)
                && takeOver(principal, via.routing(), query, bytes, sink));
      }
      own.action().begin(query, bytes, sink);
    });
  }

  private boolean takeOver(
      String principal, Routing routing, ScanQuery query, long bytes, ScanSink<?> sink) {
    Relay relay = forwarder.relayOrNull(principal, routing);
    if (relay == null) {
      return false;
    }
    Share share = new Share(callContext.admission(), 0);
    if (!share.tryGrow(2 * bytes)) { // the relay reads two messages ahead
      callContext.answers().refuseRead(sink, callContext.answers().notAdmitted(Failure.OVERLOADED));
      return true;
    }
    OpenScans.Place place = slots.takeOrNull();
    if (place == null) {
      share.end();
      callContext.answers().refuseRead(sink, slots.tooMany());
      return true;
    }
    place.holds(share);
    try {
      forwarder
          .threads()
          .execute(
              new ForwardedScan(relay, query, sink, callContext.answers(), share, place, starts));
      return true;
    } catch (RejectedExecutionException stopped) {
      share.end();
      place.giveBack();
      return false;
    }
  }
}
