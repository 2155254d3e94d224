package io.cairn.node.random;

import static io.cairn.node.random.Span.bytes;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.api.Forwarding;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.VersionedValue;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.Value;
import io.cairn.v1.WriteOutcome;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A put or delete that returns the previous value. Only the generated stubs offer that.
 *
 * @param value null for a delete
 */
record Swap(String key, @Nullable String value) implements Step {

  @Override
  public void run(Run run) {
    run.awaitStableLeaders(); // the request has no write id
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .until(() -> run.channels.stream().anyMatch(channel -> isAcceptedAt(channel, run.model)));
    new Reads.Get(key, ConsistencyLevel.STRONG).run(run); // adds the write to the client's session
  }

  private boolean isAcceptedAt(ManagedChannel channel, Model model) {
    try {
      send(
          KvGrpc.newBlockingStub(channel)
              .withInterceptors(
                  MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false)))
              .withDeadlineAfter(Run.PATIENCE.toSeconds(), TimeUnit.SECONDS),
          model);
      return true;
    } catch (StatusRuntimeException failed) {
      FailureStatus status = FailureStatus.read(failed.getStatus(), failed.getTrailers());
      if (status.failure().isRetryable()
          && status.writeOutcome() == WriteOutcome.WRITE_OUTCOME_NOT_APPLIED) {
        return false;
      }
      throw failed;
    }
  }

  private void send(KvGrpc.KvBlockingStub stub, Model model) {
    ByteString wireKey = ByteString.copyFrom(bytes(key));
    if (value == null) {
      DeleteResponse answer =
          stub.delete(DeleteRequest.newBuilder().setKey(wireKey).setReturnFound(true).build());
      model.require(key, answer.hasFound() ? found(answer.getFound()) : null);
      new Op.Delete(key).applyTo(model).requireVersion(answer.getVersion());
    } else {
      PutResponse answer =
          stub.put(
              PutRequest.newBuilder()
                  .setKey(wireKey)
                  .setValue(ByteString.copyFrom(bytes(value)))
                  .setReturnFound(true)
                  .build());
      model.require(key, answer.hasFound() ? found(answer.getFound()) : null);
      model.put(key, value, 0).requireVersion(answer.getVersion());
    }
  }

  private static VersionedValue found(Value wire) {
    return new VersionedValue(
        wire.getData().toByteArray(),
        wire.getVersion(),
        wire.getModifiedMillis(),
        wire.getTtlMillis());
  }
}
