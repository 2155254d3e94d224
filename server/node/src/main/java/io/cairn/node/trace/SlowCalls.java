package io.cairn.node.trace;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.cairn.api.TxnKeys;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.trace.Breakdown.Cause;
import io.cairn.node.trace.Breakdown.Part;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PutRequest;
import io.cairn.v1.TxnRequest;
import io.grpc.Status;
import io.micrometer.core.instrument.Counter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports where the time of slow calls went. When such a call ends, its {@link Trace} divides the
 * time among stages, such as the fsync or a follower. This class adds those parts to the metrics,
 * and logs a line if the call exceeds the configured threshold. Never logs a value. Thread-safe.
 */
public final class SlowCalls {
  private static final Logger LOG = LoggerFactory.getLogger("io.cairn.slow");

  /** The metrics count every call that takes this long, even if it is too fast for the log. */
  private static final long COUNTED_NANOS = MILLISECONDS.toNanos(100);

  private final long loggedNanos;
  private final KeyText keys;
  private final ToIntFunction<byte[]> shardOf;
  private final NodeMetrics metrics;
  private final JvmPauses pauses = new JvmPauses();
  private final Map<Cause, Counter> seconds = new ConcurrentHashMap<>();

  /**
   * Limits the log lines separately by a call's longest stage, so that clients who wait for a lock
   * do not hide a slow disk.
   */
  private final Map<Stage, LogThrottle> throttles = new ConcurrentHashMap<>();

  /**
   * @param shardOf finds the shard of a key; called only once the node serves calls
   */
  public SlowCalls(NodeConfig config, ToIntFunction<byte[]> shardOf, NodeMetrics metrics) {
    long millis = config.network().slowCallMillis();
    loggedNanos = millis == 0 ? Long.MAX_VALUE : MILLISECONDS.toNanos(millis);
    keys = new KeyText(config.network().shownKeyBytes());
    this.shardOf = shardOf;
    this.metrics = metrics;
    // Prometheus would miss the first incident of a series that does not begin at zero.
    for (Stage stage : Stage.values()) {
      secondsOf(new Cause(stage, Breakdown.NO_PEER));
    }
    if (config.cluster() != null) {
      for (NodeConfig.Member member : config.cluster().members()) {
        secondsOf(new Cause(Stage.FOLLOWER, member.nodeId()));
        secondsOf(new Cause(Stage.FORWARD, member.nodeId()));
      }
    }
  }

  public JvmPauses pauses() {
    return pauses;
  }

  /** True if a call that took so long must be passed to {@link #onEnd}. */
  public boolean isSlow(long nanos) {
    return nanos >= COUNTED_NANOS || isLogged(nanos);
  }

  public boolean isLogged(long nanos) {
    return nanos >= loggedNanos;
  }

  /**
   * Counts a slow call that ends now, and logs it if it is slow enough.
   *
   * @param caller its text is made only if a line is written
   */
  public void onEnd(
      Object caller,
      Message request,
      @Nullable Message response,
      Status.Code code,
      long arrivedNanos,
      Trace trace) {
    if (request instanceof PutRequest put && put.hasLockWait() && code == Status.Code.OK) {
      return; // it was asked to wait
    }
    long nowNanos = System.nanoTime();
    List<Part> parts = trace.explain(arrivedNanos, nowNanos, pauses).parts();
    ByteString key = keyOrNull(request);
    if (key != null) { // an operator's command may take long, and is not traced
      parts.forEach(part -> secondsOf(part.cause()).increment(part.nanos() / 1e9));
    }
    if (!isLogged(nowNanos - arrivedNanos)) {
      return;
    }
    Stage longest = parts.getFirst().cause().stage();
    String more =
        throttles.computeIfAbsent(longest, stage -> new LogThrottle()).passOrNull(nowNanos);
    if (more != null) {
      LOG.info(
          "Slow call: {}{} by {} took {} ms: {}{}{}",
          request.getClass().getSimpleName().replace("Request", ""),
          key == null ? "" : " on shard " + shardOf.applyAsInt(key.toByteArray()),
          caller,
          NANOSECONDS.toMillis(nowNanos - arrivedNanos),
          code,
          key == null ? "" : details(parts, request, response, key),
          more);
    }
  }

  private String details(
      List<Part> parts, Message request, @Nullable Message response, ByteString key) {
    long leastNanos = Math.min(MILLISECONDS.toNanos(1), parts.getFirst().nanos());
    return parts.stream()
            .filter(part -> part.nanos() >= leastNanos)
            .map(part -> part.cause() + " " + NANOSECONDS.toMillis(part.nanos()) + " ms")
            .collect(joining(", ", "; ", "; "))
        + request.getSerializedSize()
        + " bytes in, "
        + (response == null ? 0 : response.getSerializedSize())
        + " out"
        + (keys.shownBytes() == 0 ? "" : "; key " + keys.of(key));
  }

  private Counter secondsOf(Cause cause) {
    return seconds.computeIfAbsent(
        cause,
        _ ->
            metrics.slowSeconds(
                cause.stage().label(),
                cause.peer() == Breakdown.NO_PEER ? "" : Integer.toString(cause.peer())));
  }

  /** Returns the first key of a read or write, and null for any other request. */
  private static @Nullable ByteString keyOrNull(Message request) {
    return switch (request) {
      case TxnRequest txn -> TxnKeys.deciding(txn);
      case MultiGetRequest many -> many.getKeysCount() == 0 ? ByteString.EMPTY : many.getKeys(0);
      case ClearRequest clear -> start(clear.getRange());
      case PageRequest page -> start(page.getRange());
      default -> {
        FieldDescriptor field = request.getDescriptorForType().findFieldByName("key");
        yield field == null ? null : (ByteString) request.getField(field);
      }
    };
  }

  private static ByteString start(KeyRange range) {
    return range.getPrefix().isEmpty() ? range.getStart() : range.getPrefix();
  }
}
