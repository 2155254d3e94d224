package io.cairn.node.request;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.Limit;
import io.cairn.node.flow.LimitCounts;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Opens the node's pipelined streams, each of which carries many operations, and dispatches each
 * operation to its call's handler. It also keeps the open {@link PipelineStream}s, to time out
 * their operations and to end them at shutdown. Operations pass the same {@link Gate} as unary
 * calls; only their answers take a different path.
 */
public final class PipelinePath {
  private static final FailureStatus ENDING =
      FailureStatus.ofRead(Failure.SHUTTING_DOWN, "The node is shutting down.");

  private static final FailureStatus UNKNOWN =
      FailureStatus.ofRead(
          Failure.INVALID_OPERATION,
          "The operation has no request, or one that this node does not know.");

  /** Finds the definition of the call that an operation asks for. */
  public interface Table {
    /** Returns null if the operation has no request, or one that this node does not know. */
    @Nullable PipelinedCall<?, ?> callOrNull(PipelineOperation operation);
  }

  private final Gate gate;
  private final LimitCounts limitCounts;
  private final NodeConfig.Limits limits;
  private final Set<PipelineStream> open = ConcurrentHashMap.newKeySet();
  private volatile boolean ending;

  public PipelinePath(Gate gate, NodeMetrics metrics, NodeConfig.Limits limits) {
    limitCounts = metrics.limits();
    this.gate = gate;
    this.limits = limits;
    gate.admission().watch(open);
    metrics.gauge("cairn.pipelines.open", "", "Pipelined streams that are open", open::size);
  }

  public StreamObserver<PipelineRequest> open(
      Table table, StreamObserver<PipelineResponse> observer) {
    PipelineStream stream =
        new PipelineStream(
            this,
            table,
            (ServerCallStreamObserver<PipelineResponse>) observer,
            limits.maxPipelinedBytes());
    open.add(stream);
    stream.open(limits.maxMessageBytes());
    if (ending) {
      stream.endWith(ENDING);
    }
    return stream;
  }

  void closed(PipelineStream stream) {
    open.remove(stream);
  }

  void begin(PipelineOperation operation, PipelineStream stream) {
    PipelinedCall<?, ?> call = stream.table().callOrNull(operation);
    if (call == null) {
      refuse(operation, stream, UNKNOWN);
    } else {
      begin(call, operation, stream);
    }
  }

  private <Q, R> void begin(
      PipelinedCall<Q, R> pipelined, PipelineOperation operation, PipelineStream stream) {
    CallDefinition<Q, Caller<R>> call = pipelined.call();
    Q request = pipelined.request().apply(operation);
    Caller<R> caller = stream.caller(operation, call.timer(), pipelined.answer());
    gate.enter(call, request, operation.getSerializedSize(), caller);
  }

  /**
   * Refuses an operation. An unknown kind of request is treated as a write, because it may be one.
   */
  void refuse(PipelineOperation operation, PipelineStream stream, FailureStatus status) {
    PipelinedCall<?, ?> known = stream.table().callOrNull(operation);
    CallDefinition.Access access =
        known == null ? CallDefinition.Access.WRITE : known.call().access();
    gate.answers().refuse(access, stream.refused(operation), status);
  }

  /** Counts an operation whose timeout passed before it could begin. */
  void onLate() {
    limitCounts.onRefusal(Limit.DEADLINE);
  }

  /** Answers operations that have timed out. Called regularly. */
  public void tick() {
    long nowNanos = System.nanoTime();
    open.forEach(stream -> stream.tick(nowNanos));
  }

  /** Ends each stream as soon as the operations that have begun are answered. */
  public void end() {
    ending = true;
    open.forEach(stream -> stream.endWith(ENDING));
  }
}
