package io.cairn.node;

import io.cairn.v1.Consistency;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MomentsGrpc;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.OpenMomentResponse;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A snapshot read of one shard that reads no key before the test asks for it. */
public final class HeldSnapshot implements AutoCloseable {
  private final ManagedChannel leader;
  private final KeyRange range;
  private final StreamObserver<OpenMomentRequest> call;
  private final CompletableFuture<Long> moment = new CompletableFuture<>();

  /** Asks for the snapshot, and does not wait for it. */
  public HeldSnapshot(ManagedChannel leader, String start, String end) {
    this.leader = leader;
    range =
        KeyRange.newBuilder().setStart(TestNodes.bytes(start)).setEnd(TestNodes.bytes(end)).build();
    call = MomentsGrpc.newStub(leader).open(new Answers());
    call.onNext(OpenMomentRequest.newBuilder().setRange(range).setKeysOnly(true).build());
  }

  /** Waits until the snapshot is taken. */
  public HeldSnapshot taken() {
    moment.join();
    return this;
  }

  /** Reads the snapshot, which is possible once. */
  public List<String> keys() {
    List<String> keys = new ArrayList<>();
    KvGrpc.newBlockingStub(leader)
        .keys(
            KeysRequest.newBuilder()
                .setRange(range)
                .setConsistency(Consistency.CONSISTENCY_ONE_MOMENT)
                .setMoment(moment.join())
                .build())
        .forEachRemaining(part -> part.getKeysList().forEach(key -> keys.add(key.toStringUtf8())));
    return keys;
  }

  @Override
  public void close() {
    call.onCompleted();
  }

  private final class Answers implements StreamObserver<OpenMomentResponse> {
    @Override
    public void onNext(OpenMomentResponse answer) {
      if (answer.getMoment() != 0) {
        moment.complete(answer.getMoment());
      }
    }

    @Override
    public void onError(Throwable failed) {
      moment.completeExceptionally(failed);
    }

    @Override
    public void onCompleted() {}
  }
}
