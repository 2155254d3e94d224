package io.cairn.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.cairn.v1.Change;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A call of any kind as a generated stub makes it, with one request. */
public final class RawCall<Q, R> extends ClientCall.Listener<R> {
  private final BlockingQueue<R> answers = new LinkedBlockingQueue<>();
  private final CompletableFuture<Status> end = new CompletableFuture<>();
  private final ClientCall<Q, R> call;

  /**
   * @param wanted the number of answers that the caller takes for now
   */
  public RawCall(Channel channel, MethodDescriptor<Q, R> method, Q request, int wanted) {
    call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(this, new Metadata());
    call.request(wanted);
    call.sendMessage(request);
    call.halfClose();
  }

  /** Tries each place that can name a key with this one, and checks that each call is refused. */
  public static void assertOutOfReach(Channel channel, String key, String ownKey) throws Exception {
    for (Probe probe : AccessRulesTest.probes()) {
      assertThat(code(channel, probe.method(), probe.request(key, ownKey)))
          .as("%s", probe)
          .isEqualTo(Status.Code.PERMISSION_DENIED);
    }
  }

  /** Returns how a call ends; for a pipelined stream, how its last operation does. */
  @SuppressWarnings("unchecked") // the request was made for the method
  public static <Q, R> Status.Code code(
      Channel channel, MethodDescriptor<Q, R> method, Message request) throws Exception {
    Message sent = request;
    long last = 0;
    if (request instanceof PipelineRequest many) {
      PipelineRequest.Builder numbered = many.toBuilder();
      for (var operation : numbered.getOperationsBuilderList()) {
        operation.setId(++last);
      }
      sent = numbered.build();
    }
    RawCall<Q, R> call = new RawCall<>(channel, method, (Q) sent, 1);
    Status.Code code = call.end().getCode();
    for (R answer : call.answers) {
      if (answer instanceof PipelineResponse many) {
        for (PipelineAnswer one : many.getAnswersList()) {
          code =
              one.getId() == last
                  ? Status.fromCodeValue(one.getFailure().getCode()).getCode()
                  : code;
        }
      }
    }
    return code;
  }

  public R next() throws InterruptedException {
    R answer = Objects.requireNonNull(answers.poll(60, TimeUnit.SECONDS), end::toString);
    call.request(1);
    return answer;
  }

  /** Skips the heartbeats of a feed, and returns the first change of its next message. */
  public Change nextChange() throws InterruptedException {
    WatchResponse response = (WatchResponse) next();
    return response.getChangesCount() > 0 ? response.getChanges(0) : nextChange();
  }

  /** Takes all further answers, and returns how the call ended. */
  public Status end() throws Exception {
    call.request(1 << 30);
    return end.get(60, TimeUnit.SECONDS);
  }

  @Override
  public void onMessage(R answer) {
    answers.add(answer);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    end.complete(status);
  }
}
