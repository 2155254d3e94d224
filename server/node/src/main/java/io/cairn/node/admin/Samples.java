package io.cairn.node.admin;

import com.google.common.collect.Lists;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.Sampler;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SampleRequest;
import io.cairn.v1.SampleResponse;
import io.cairn.v1.SampledCall;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Answers {@code Cluster/Sample}, on a thread of its own. */
final class Samples implements AutoCloseable {
  private static final int LONGEST_MILLIS = 60_000;
  private static final int CALLS_PER_MESSAGE = 1_000;

  private final Sampler sampler;
  private final NodeThread thread;

  Samples(Sampler sampler, FailStop failStop) {
    this.sampler = sampler;
    thread = new NodeThread("cairn-sample", failStop);
    thread.setRemoveOnCancelPolicy(true); // frees the recording of a cancelled call
  }

  void begin(
      SampleRequest request,
      ResponseHeader header,
      ServerCallStreamObserver<SampleResponse> caller) {
    if (request.getMillis() < 1 || request.getMillis() > LONGEST_MILLIS) {
      refuse(caller, Failure.INVALID_OPERATION, "A sample may take from 1 ms to 1 minute.");
      return;
    }
    Sampler.Recording recording = sampler.beginOrNull();
    if (recording == null) {
      refuse(caller, Failure.OVERLOADED, "Too many samples are being taken: try again later.");
      return;
    }
    long beganNanos = System.nanoTime();
    SampleResponse first = SampleResponse.newBuilder().setHeader(header).build();
    caller.onNext(first);
    Future<?> end =
        thread.schedule(
            () -> answer(recording, beganNanos, caller),
            request.getMillis(),
            TimeUnit.MILLISECONDS);
    caller.setOnCancelHandler(() -> {
      end.cancel(false);
      sampler.end(recording);
    });
  }

  private static void refuse(ServerCallStreamObserver<?> caller, Failure reason, String sentence) {
    caller.onError(FailureStatus.ofRead(reason, sentence).toException());
  }

  private void answer(
      Sampler.Recording recording,
      long beganNanos,
      ServerCallStreamObserver<SampleResponse> caller) {
    sampler.end(recording);
    long nanos = System.nanoTime() - beganNanos;
    for (List<SampledCall> calls : Lists.partition(recording.estimates(), CALLS_PER_MESSAGE)) {
      caller.onNext(SampleResponse.newBuilder().addAllCalls(calls).setNanos(nanos).build());
    }
    caller.onCompleted();
  }

  @Override
  public void close() {
    thread.close();
  }
}
