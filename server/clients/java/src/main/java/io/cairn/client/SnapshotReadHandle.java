package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.client.internal.Failures;
import io.cairn.client.internal.Node;
import io.cairn.v1.MomentPart;
import io.cairn.v1.MomentsGrpc;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.OpenMomentResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the snapshot of a scan over several shards alive. The protocol calls such a snapshot a
 * <i>moment</i>, and it lasts as long as this object's call of {@code Moments/Open}. The node
 * answers that call with the snapshot's id and its <i>parts</i>: key ranges, each with the leader
 * that holds it unchanged. The scan reads the parts in order, with streams of its own, and this
 * object tracks which part is next.
 *
 * <p>The scan's thread uses it, and any thread may close it. It must not refer to the scan, which
 * could then never be garbage collected.
 */
final class SnapshotReadHandle extends ClientCall.Listener<OpenMomentResponse> {
  /** The shortest time between two keep-alive messages. See {@link #onChunk}. */
  private static final long SIGN_OF_LIFE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Node node;

  /** The caller on whose behalf a node forwards the scan; otherwise empty. */
  private final String principal;

  private final OpenMomentRequest request;
  private final ClientCall<OpenMomentRequest, OpenMomentResponse> call;

  /**
   * Gets a permit for each message of the node and for the end of the call, to wake the scan's
   * thread.
   */
  private final Semaphore news = new Semaphore(0);

  private volatile OpenMomentResponse answer = OpenMomentResponse.getDefaultInstance();
  private volatile @Nullable FailureStatus failure;
  private int partsRead;

  /** When the request was last sent. */
  private long sentNanos = System.nanoTime();

  private boolean closed; // guarded by this

  SnapshotReadHandle(Node node, String principal, ScanOptions options, boolean keysOnly) {
    this.node = node;
    this.principal = principal;
    request =
        OpenMomentRequest.newBuilder()
            .setRange(options.range().toWire())
            .setReverse(options.reverse())
            .setAfter(ByteString.copyFrom(options.after()))
            .setKeysOnly(keysOnly)
            .build();
    call = node.newCall(MomentsGrpc.getOpenMethod(), Node.ON_EVENT_LOOP, request);
  }

  /**
   * Asks for the snapshot, and waits for it. Returns null on success, or else the reason for the
   * refusal.
   *
   * @param silenceNanos the longest wait for any message of the node
   * @param totalNanos the longest wait in all
   */
  @Nullable FailureStatus takeOrRefuse(long silenceNanos, long totalNanos)
      throws InterruptedException {
    call.start(this, node.headers(principal));
    call.request(Integer.MAX_VALUE);
    call.sendMessage(request);
    while (id() == 0 && failure == null) {
      long leftNanos = totalNanos - (System.nanoTime() - sentNanos);
      if (!news.tryAcquire(Math.min(silenceNanos, leftNanos), TimeUnit.NANOSECONDS)) {
        return Failures.noAnswer(node.name());
      }
    }
    return failure;
  }

  @Override
  public void onMessage(OpenMomentResponse message) {
    answer = message;
    news.release();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    failure = Failures.read(status, trailers, node.name());
    news.release();
  }

  /** Returns the snapshot's id, which the requests for its parts carry; 0 until it is taken. */
  long id() {
    return answer.getMoment();
  }

  boolean hasPart() {
    return partsRead < answer.getPartsCount();
  }

  /** The first part that is not read to its end. */
  MomentPart part() {
    return answer.getParts(partsRead);
  }

  void onPartRead() {
    partsRead++;
  }

  /**
   * Called for each chunk of entries that the scan reads. Repeats the request now and then as a
   * keep-alive, because the node would otherwise regard the snapshot as unread.
   */
  synchronized void onChunk() {
    long nowNanos = System.nanoTime();
    if (!closed && nowNanos - sentNanos >= SIGN_OF_LIFE_NANOS && call.isReady()) {
      sentNanos = nowNanos;
      call.sendMessage(request);
    }
  }

  synchronized void close() {
    closed = true;
    call.cancel("The scan has ended.", null);
  }
}
