package io.cairn.node.request;

import com.google.common.primitives.Bytes;
import com.google.protobuf.Message;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.ItemCounter;
import io.cairn.node.config.NodeConfig;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WatchRequest;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC marshaller that parses the requests of one method. A small message can expand into many
 * objects, so it first counts the request's <i>items</i>, such as nested messages and list elements
 * ({@link ItemCounter}), and reserves their heap. A marshaller cannot fail with a status, so it
 * refuses the call through its {@link RequestMemory}, and returns an empty request that no service
 * sees.
 */
final class RequestParser<Q> implements MethodDescriptor.Marshaller<Q> {
  private static final int MIN_MAX_ITEMS = 100_000;

  /** A key of a transaction may have two checks, a get and a write, which make seven items. */
  private static final int ITEMS_PER_KEY = 10;

  /** A buffer of up to this size is not reserved, because each thread has only one. */
  private static final int SMALL_BYTES = 64 << 10;

  private static final FailureStatus MALFORMED =
      FailureStatus.ofRead(
          Failure.INVALID_OPERATION, "The request's bytes are no protobuf message of its type.");

  private static final ThreadLocal<Scratch> SCRATCH = ThreadLocal.withInitial(Scratch::new);

  /** A thread's reusable counter and buffer. The garbage collector may reclaim the buffer. */
  private static final class Scratch {
    final ItemCounter counter = new ItemCounter();
    WeakReference<byte[]> kept = new WeakReference<>(new byte[0]);

    byte[] buffer(int bytes) {
      byte[] buffer = kept.get();
      if (buffer == null || buffer.length < bytes) {
        buffer = new byte[bytes];
        kept = new WeakReference<>(buffer);
      }
      return buffer;
    }
  }

  private final MethodDescriptor.PrototypeMarshaller<Q> standard;
  private final Message empty;
  private final ItemCounter.Schema schema;
  private final int maxBytes;
  private final int maxItems;
  private final FailureStatus tooMany;

  RequestParser(MethodDescriptor.PrototypeMarshaller<Q> standard, NodeConfig config) {
    this.standard = standard;
    empty = (Message) Objects.requireNonNull(standard.getMessagePrototype());
    schema = ItemCounter.Schema.of(empty.getDescriptorForType());
    maxBytes = config.limits().maxMessageBytes();
    maxItems = maxItems(config);
    tooMany = tooMany(empty, config);
  }

  static int maxItems(NodeConfig config) {
    int keys = Math.max(config.limits().maxKeysPerRequest(), config.feed().maxRanges());
    return Math.max(MIN_MAX_ITEMS, ITEMS_PER_KEY * keys);
  }

  /**
   * Returns the refusal for too many items. If the request's type has a lower limit of its own, the
   * refusal has the reason and names the setting of that limit.
   */
  private static FailureStatus tooMany(Message type, NodeConfig config) {
    String keys = "limits.max-keys is " + config.limits().maxKeysPerRequest() + ".";
    Map.Entry<Failure, String> own =
        switch (type) {
          case MultiGetRequest _ -> Map.entry(Failure.TOO_MANY_KEYS, keys);
          case TxnRequest _ -> Map.entry(Failure.INVALID_TRANSACTION, keys);
          case WatchRequest _ ->
              Map.entry(
                  Failure.INVALID_RANGE, "feed.max-ranges is " + config.feed().maxRanges() + ".");
          case PipelineRequest _ ->
              Map.entry(Failure.INVALID_OPERATION, "send at most 10000 operations in a message.");
          default -> Map.entry(Failure.INVALID_OPERATION, "send fewer.");
        };
    String limit = Integer.toString(maxItems(config));
    return FailureStatus.ofRead(
            own.getKey(),
            "The request exceeds this node's limit of "
                + limit
                + " items in a message, such as keys, ranges and operations: "
                + own.getValue())
        .withMetadata(Map.of("limit", limit));
  }

  @Override
  public InputStream stream(Q request) {
    return standard.stream(request);
  }

  @Override
  public Q parse(InputStream bytes) {
    RequestMemory requestMemory = RequestMemory.current();
    requestMemory.onLeftBuffers();
    Message request = null;
    try {
      request = requestMemory.isRefused() ? null : parseOrRefuse(bytes, requestMemory);
    } catch (IOException malformed) { // also a damaged gzip stream
      requestMemory.refuse(MALFORMED);
    } catch (StatusRuntimeException tooLarge) { // gRPC's limit for what it decompresses
      requestMemory.refuse(
          Status.RESOURCE_EXHAUSTED
              .withDescription(
                  "The decompressed request has more than "
                      + maxBytes
                      + " bytes, which is limits.max-message of this node.")
              .asRuntimeException());
    }
    return standard.getMessageClass().cast(request == null ? empty : request);
  }

  private @Nullable Message parseOrRefuse(InputStream in, RequestMemory requestMemory)
      throws IOException {
    Scratch scratch = SCRATCH.get();
    int length = in instanceof KnownLength ? in.available() : -1;
    if (length > SMALL_BYTES && !requestMemory.holdOrRefuse(length)) {
      return null;
    }
    byte[] buffer = length < 0 ? decompressOrRefuse(in, requestMemory) : scratch.buffer(length);
    if (buffer == null) {
      return null;
    }
    length = length < 0 ? buffer.length : in.readNBytes(buffer, 0, length);
    int items = scratch.counter.count(schema, buffer, length, maxItems);
    if (items == ItemCounter.MALFORMED || items > maxItems) {
      requestMemory.refuse(items > maxItems ? tooMany : MALFORMED);
      return null;
    }
    if (!requestMemory.holdOrRefuse(length + (long) ItemCounter.ITEM_BYTES * items)) {
      return null;
    }
    Message request = empty.getParserForType().parseFrom(buffer, 0, length);
    return scratch.counter.hasUnknownFields() && request instanceof PipelineRequest batch
        ? UnknownFields.keepOnlyInWrites(batch)
        : request;
  }

  /** Reserves for the largest request before it reads a large one, whose size is unknown. */
  private byte @Nullable [] decompressOrRefuse(InputStream in, RequestMemory requestMemory)
      throws IOException {
    byte[] start = in.readNBytes(SMALL_BYTES);
    if (start.length < SMALL_BYTES) {
      return start;
    }
    return requestMemory.holdOrRefuse(2L * maxBytes)
        ? Bytes.concat(start, in.readAllBytes())
        : null;
  }
}
