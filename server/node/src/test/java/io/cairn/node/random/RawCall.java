package io.cairn.node.random;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Forwarding;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A call whose messages are any bytes, and the check of what the node makes of it. */
final class RawCall extends ClientCall.Listener<ByteString> {
  private static final MethodDescriptor.Marshaller<ByteString> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString bytes) {
          return bytes.newInput();
        }

        @Override
        public ByteString parse(InputStream stream) {
          try {
            return ByteString.readFrom(stream);
          } catch (IOException failed) {
            throw new UncheckedIOException(failed);
          }
        }
      };

  private static final Set<Status.Code> FAULTS =
      Set.of(Status.Code.INTERNAL, Status.Code.UNKNOWN, Status.Code.DATA_LOSS);

  private record End(Status status, Metadata trailers) {}

  private final Descriptors.MethodDescriptor method;
  private final List<ByteString> requests;
  private final boolean isForwarded;
  private final ClientCall<ByteString, ByteString> call;
  private final Queue<ByteString> answers = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Boolean> begun = new CompletableFuture<>();
  private final CompletableFuture<End> end = new CompletableFuture<>();

  /**
   * @param isForwarded true to let the node forward. It then waits out whatever may pass, such as
   *     too few replicas, so the call gets a short deadline.
   */
  RawCall(
      Channel channel,
      Descriptors.MethodDescriptor method,
      List<ByteString> requests,
      boolean isForwarded) {
    this.isForwarded = isForwarded;
    CallOptions options =
        isForwarded
            ? CallOptions.DEFAULT.withDeadlineAfter(500, TimeUnit.MILLISECONDS)
            : CallOptions.DEFAULT;
    this.method = method;
    this.requests = requests;
    call =
        channel.newCall(
            MethodDescriptor.newBuilder(BYTES, BYTES)
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .setFullMethodName(method.getService().getFullName() + "/" + method.getName())
                .build(),
            options.withMaxInboundMessageSize(Integer.MAX_VALUE));
  }

  void send() {
    call.start(this, isForwarded ? new Metadata() : Forwarding.headers(false));
    call.request(Integer.MAX_VALUE);
    requests.forEach(call::sendMessage);
    call.halfClose();
  }

  void cancel() {
    call.cancel("The client has lost interest.", null);
  }

  @Override
  public void onMessage(ByteString answer) {
    answers.add(answer);
    begun.complete(true);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    end.complete(new End(status, trailers));
    begun.complete(false);
  }

  /**
   * Waits for the answer or a clear error. A watch never ends, so its first message counts.
   *
   * @param cursors receives a watch's newest cursor
   * @return true for an answer
   */
  boolean finish(List<ByteString> cursors, int maxMessageBytes)
      throws InterruptedException,
          ExecutionException,
          TimeoutException,
          InvalidProtocolBufferException {
    boolean isWatch = method.getName().equals("Watch");
    if (isWatch && begun.get(Run.PATIENCE.toSeconds(), TimeUnit.SECONDS) && !end.isDone()) {
      cancel();
      List<ByteString> messages = List.copyOf(answers);
      cursors.add(WatchResponse.parseFrom(messages.getLast()).getCursor());
      return true;
    }
    End ended = end.get(Run.PATIENCE.toSeconds(), TimeUnit.SECONDS);
    boolean isOversized = requests.stream().anyMatch(request -> request.size() > maxMessageBytes);
    if (isForwarded && ended.status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return false;
    }
    if (isOversized) {
      // The node never sees such a message. gRPC ends the call, and its reset may come first.
      assertThat(ended.status.getCode())
          .as("%s", ended.status)
          .isIn(
              Status.Code.RESOURCE_EXHAUSTED, Status.Code.CANCELLED, Status.Code.INVALID_ARGUMENT);
    } else if (!ended.status.isOk()) {
      assertThat(ended.status.getCode()).as("%s", ended.status).isNotIn(FAULTS);
      requireClear(FailureStatus.read(ended.status, ended.trailers));
    }
    if (method.getName().equals("Pipeline")) {
      requireOperationsAnswered(ended.status.isOk());
    }
    return ended.status.isOk();
  }

  private static void requireClear(FailureStatus failure) {
    assertThat(failure.failure())
        .as("%s", failure)
        .isNotIn(
            Failure.INTERNAL,
            Failure.DATA_CORRUPT,
            Failure.UNRECOGNISED,
            Failure.UNREACHABLE,
            Failure.CANCELLED,
            Failure.UNIMPLEMENTED);
  }

  private void requireOperationsAnswered(boolean all) throws InvalidProtocolBufferException {
    List<Long> answered = new ArrayList<>();
    for (ByteString response : answers) {
      for (PipelineAnswer answer : PipelineResponse.parseFrom(response).getAnswersList()) {
        answered.add(answer.getId());
        if (answer.hasFailure()) {
          requireClear(FailureStatus.read(answer.getFailure()));
        }
      }
    }
    if (all) {
      List<Long> sent = new ArrayList<>();
      for (ByteString request : requests) {
        PipelineRequest.parseFrom(request).getOperationsList().stream()
            .map(PipelineOperation::getId)
            .forEach(sent::add);
      }
      assertThat(answered.stream().sorted().toList())
          .as("the ids that were answered")
          .isEqualTo(sent.stream().sorted().toList());
    }
  }

  String name() {
    return method.getName();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(name());
    for (ByteString request : requests) {
      try {
        text.append(' ')
            .append(
                TextFormat.printer()
                    .emittingSingleLine(true)
                    .printToString(DynamicMessage.parseFrom(method.getInputType(), request))
                    .replaceAll("(\\\\\\d{3}|.)\\1{20,}+", "$1..."));
      } catch (InvalidProtocolBufferException damaged) {
        text.append(" damaged: ").append(Span.text(request.toByteArray()));
      }
    }
    return text.toString();
  }
}
