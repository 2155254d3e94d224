package io.cairn.node.request;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.CutRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PutRequest;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Refuses requests whose bytes are no protobuf message. gRPC would answer UNKNOWN and log a stack
 * trace. A parser cannot end a call, so it returns a stand-in, which is known by its identity.
 */
public final class Malformed {
  private static final FailureStatus FAILURE =
      FailureStatus.ofRead(
          Failure.INVALID_OPERATION, "The request's bytes are no protobuf message of its type.");

  private static final GetRequest GET = GetRequest.newBuilder().build();
  private static final PutRequest PUT = PutRequest.newBuilder().build();
  private static final PipelineRequest PIPELINE = PipelineRequest.newBuilder().build();
  private static final CutRequest CUT = CutRequest.newBuilder().build();
  private static final OpenMomentRequest MOMENT = OpenMomentRequest.newBuilder().build();
  private static final HoldRequest HOLD = HoldRequest.newBuilder().setScan(MOMENT).build();

  /**
   * These calls look for their stand-ins themselves. That saves gets and puts an object each, and a
   * stream must be ended by the code that writes its answers.
   */
  private static final Map<Class<?>, Message> KNOWN =
      Map.of(
          GetRequest.class,
          GET,
          PutRequest.class,
          PUT,
          PipelineRequest.class,
          PIPELINE,
          CutRequest.class,
          CUT,
          OpenMomentRequest.class,
          MOMENT,
          HoldRequest.class,
          HOLD);

  private Malformed() {}

  @SuppressWarnings("ReferenceEquality") // an equal request is merely empty
  public static @Nullable FailureStatus problemOrNull(Message request) {
    return request == GET
            || request == PUT
            || request == PIPELINE
            || request == CUT
            || request == MOMENT
        ? FAILURE
        : null;
  }

  public static ServerServiceDefinition refusedBy(ServerServiceDefinition service) {
    List<ServerMethodDefinition<?, ?>> methods =
        service.getMethods().stream().<ServerMethodDefinition<?, ?>>map(Malformed::guard).toList();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder guarded = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(guarded::addMethod);
    return guarded.build();
  }

  private static <Q, R> ServerMethodDefinition<Q, R> guard(ServerMethodDefinition<Q, R> method) {
    MethodDescriptor<Q, R> descriptor = method.getMethodDescriptor();
    PrototypeMarshaller<Q> parser = (PrototypeMarshaller<Q>) descriptor.getRequestMarshaller();
    Class<Q> type = parser.getMessageClass();
    Message empty = (Message) Objects.requireNonNull(parser.getMessagePrototype());
    Q standIn = type.cast(KNOWN.getOrDefault(type, empty.newBuilderForType().build()));
    ServerCallHandler<Q, R> handler = method.getServerCallHandler();
    return ServerMethodDefinition.create(
        descriptor.toBuilder().setRequestMarshaller(new Parser<>(parser, standIn)).build(),
        KNOWN.containsKey(type) ? handler : refusing(handler, standIn));
  }

  private record Parser<Q>(MethodDescriptor.Marshaller<Q> strict, Q standIn)
      implements MethodDescriptor.Marshaller<Q> {
    @Override
    public InputStream stream(Q request) {
      return strict.stream(request);
    }

    @Override
    public Q parse(InputStream bytes) {
      try {
        return strict.parse(bytes);
      } catch (StatusRuntimeException failed) {
        if (failed.getCause() instanceof InvalidProtocolBufferException) {
          return standIn;
        }
        throw failed;
      }
    }
  }

  @SuppressWarnings("ReferenceEquality") // identity is meant
  private static <Q, R> ServerCallHandler<Q, R> refusing(
      ServerCallHandler<Q, R> handler, Q standIn) {
    return (call, headers) ->
        new SimpleForwardingServerCallListener<>(handler.startCall(call, headers)) {
          private boolean refused;

          @Override
          public void onMessage(Q request) {
            if (!refused && request == standIn) {
              refused = true;
              StatusRuntimeException failure =
                  FAILURE.withWriteOutcome(FAILURE.failure().writeOutcome()).toException();
              call.close(failure.getStatus(), failure.getTrailers());
            } else if (!refused) {
              super.onMessage(request);
            }
          }

          @Override
          public void onHalfClose() {
            if (!refused) {
              super.onHalfClose();
            }
          }
        };
  }
}
