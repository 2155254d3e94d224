package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.Capability;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Entry;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.ExistsResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.PipelineLimits;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.Value;
import io.cairn.v1.WriteId;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node in memory. It recognises writes by their id, and fails when a test tells it to. It answers
 * on the caller's thread.
 */
final class FakeNode implements AutoCloseable {

  /** An injected fault that handles a call in place of the normal answer. */
  interface Fault {
    void strike(Runnable apply, StreamObserver<?> caller);
  }

  /** The place where a scan breaks. */
  record ScanFault(int afterChunks, Status status) {}

  static final int CHUNK = 2;

  final Deque<Fault> faults = new ArrayDeque<>();
  final Deque<ScanFault> scanFaults = new ArrayDeque<>();
  final List<Object> requests = new ArrayList<>();
  final List<WriteId> writeIds = new ArrayList<>();
  final List<StreamObserver<?>> unanswered = new ArrayList<>();
  final FakeCluster cluster;
  final NavigableMap<ByteString, Value> data;
  private final String name = InProcessServerBuilder.generateName();
  private final List<Server> servers = new ArrayList<>();
  final Server server;

  final Deque<Fault> describeFaults = new ArrayDeque<>();
  final FakeFeed feed = new FakeFeed(this);

  String address;

  /** The outdated cluster description that a node returns while it is cut off from the others. */
  @Nullable DescribeResponse staleDescription;

  PipelineLimits limits =
      PipelineLimits.newBuilder()
          .setMaxUnansweredBytes(1 << 20)
          .setMaxMessageBytes(4 << 20)
          .build();

  /** The part of a description by which a client tells the node's release. */
  volatile DescribeResponse announced =
      DescribeResponse.newBuilder().addAllCapabilities(Capability.names()).build();

  boolean knowsPipelines = true;
  int pipelines;
  String clusterId = "c1";
  int maxValueBytes = 1 << 20;
  long offset = 1000;
  int describeCalls;
  int applied;
  int chunksSent;
  private final AtomicInteger cancelled = new AtomicInteger();

  /** A cluster of a single node. */
  FakeNode() throws IOException {
    this("alone", new FakeCluster(1));
    cluster.nodes.add(this);
  }

  FakeNode(String address, FakeCluster cluster) throws IOException {
    this.address = address;
    this.cluster = cluster;
    this.data = cluster.data;
    server = serve(InProcessServerBuilder.forName(name));
  }

  /**
   * Makes the node answer on a free port of the loopback interface too, and gives it that address.
   */
  Server listen(ServerInterceptor... network) throws IOException {
    NettyServerBuilder place =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    List.of(network).forEach(place::intercept);
    Server listening = serve(place);
    address = "127.0.0.1:" + listening.getPort();
    return listening;
  }

  /** Makes the node answer on another server as well. */
  Server serve(ServerBuilder<?> place) throws IOException {
    Server started =
        place
            .directExecutor()
            .addService(new Kv())
            .addService(feed)
            .addService(new ClusterService())
            .build()
            .start();
    servers.add(started);
    return started;
  }

  ManagedChannel channel(ClientInterceptor... interceptors) {
    return InProcessChannelBuilder.forName(name).directExecutor().intercept(interceptors).build();
  }

  static Fault refuse(Failure failure) {
    return (apply, caller) -> caller.onError(status(failure).toException());
  }

  static Fault refuse(FailureStatus status) {
    return (apply, caller) -> caller.onError(status.toException());
  }

  static FailureStatus status(Failure failure) {
    return FailureStatus.ofWrite(failure, "The node says " + failure + ".");
  }

  /** The connection breaks before the request is applied. */
  static Fault breakBefore() {
    return (apply, caller) -> caller.onError(Status.UNAVAILABLE.asRuntimeException());
  }

  /** The request is applied, but the connection breaks before the answer. */
  static Fault loseReply() {
    return (apply, caller) -> {
      apply.run();
      caller.onError(Status.UNAVAILABLE.asRuntimeException());
    };
  }

  /** Never answers. */
  Fault silence() {
    return (apply, caller) -> {
      unanswered.add(caller);
      ((ServerCallStreamObserver<?>) caller).setOnCancelHandler(() -> cancelled.incrementAndGet());
    };
  }

  /** The number of calls that the client has cancelled. */
  int cancelled() {
    return cancelled.get();
  }

  /** The service that describes the cluster, for a server that the test makes itself. */
  io.grpc.BindableService clusterService() {
    return new ClusterService();
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setClusterId(clusterId).setOffset(offset).build();
  }

  /** Returns the shards that a node must lead to serve this request. */
  private List<Integer> led(Consistency level, Iterable<ByteString> keys) {
    List<Integer> shards = new ArrayList<>();
    if (level != Consistency.CONSISTENCY_EVENTUAL) {
      keys.forEach(key -> shards.add(cluster.shardOf(key)));
    }
    return shards;
  }

  /**
   * The part of a range that this node serves, beginning with the first shard.
   *
   * @param notLeader null unless another node has to be asked for the first shard
   * @param rest the range to request from another node; null for none
   */
  private record Served(
      NavigableMap<ByteString, Value> entries,
      @Nullable FailureStatus notLeader,
      @Nullable KeyRange rest) {}

  private Served serve(KeyRange wire, boolean reverse, ByteString after, boolean toLeader) {
    io.cairn.client.KeyRange range = io.cairn.client.KeyRange.fromWire(wire);
    List<Integer> shards = new ArrayList<>();
    int last = cluster.ranges.indexBefore(range.end());
    for (int shard = cluster.ranges.indexOf(range.start()); shard <= last; shard++) {
      shards.add(reverse ? 0 : shards.size(), shard);
    }
    NavigableMap<ByteString, Value> entries = new TreeMap<>(data.comparator());
    boolean any = false;
    for (int shard : shards) {
      byte[] start = cluster.ranges.start(shard);
      byte[] end = cluster.ranges.end(shard);
      if (isBehind(after, reverse, start, end)) {
        continue;
      }
      if (toLeader && !cluster.leads(this, shard)) {
        return new Served(
            entries,
            any ? null : cluster.notLeader(shard),
            reverse
                ? KeyRange.newBuilder()
                    .setStart(ByteString.copyFrom(range.start()))
                    .setEnd(ByteString.copyFrom(end))
                    .build()
                : KeyRange.newBuilder()
                    .setStart(ByteString.copyFrom(start))
                    .setEnd(ByteString.copyFrom(range.end()))
                    .build());
      }
      any = true;
      data.forEach((key, value) -> {
        if (range.contains(key.toByteArray()) && cluster.shardOf(key) == shard) {
          entries.put(key, value);
        }
      });
    }
    return new Served(entries, null, null);
  }

  /** True if a scan that continues after a key has nothing to read in this shard. */
  private static boolean isBehind(ByteString after, boolean reverse, byte[] start, byte[] end) {
    byte[] key = after.toByteArray();
    return key.length > 0
        && (reverse
            ? Arrays.compareUnsigned(key, start) <= 0
            : end.length > 0 && Arrays.compareUnsigned(key, end) >= 0);
  }

  private @Nullable FailureStatus notLeaderOrNull(List<Integer> shards) {
    return shards.stream()
        .filter(shard -> !cluster.leads(this, shard))
        .findFirst()
        .map(cluster::notLeader)
        .orElse(null);
  }

  private <A> void answer(
      Object request, List<Integer> led, StreamObserver<A> caller, Supplier<A> apply) {
    requests.add(request);
    Fault fault = faults.poll();
    FailureStatus notLeader = notLeaderOrNull(led);
    if (fault == null && notLeader != null) {
      caller.onError(notLeader.toException());
    } else if (fault == null) {
      caller.onNext(apply.get());
      caller.onCompleted();
    } else {
      fault.strike(
          () -> {
            var unusedAnswer = apply.get();
          },
          caller);
    }
  }

  private long write(WriteId id, Runnable change) {
    return cluster.done.computeIfAbsent(
        List.of(id.getClientId(), id.getSequence()),
        key -> {
          change.run();
          applied++;
          return offset++;
        });
  }

  private OptionalValue optional(ByteString key) {
    Value value = data.get(key);
    return value == null
        ? OptionalValue.getDefaultInstance()
        : OptionalValue.newBuilder().setValue(value).build();
  }

  private final class ClusterService extends ClusterGrpc.ClusterImplBase {
    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> caller) {
      caller.onNext(
          StatusResponse.newBuilder()
              .setHeader(header())
              .addShards(ShardStatus.newBuilder().setHighWatermark(offset))
              .build());
      caller.onCompleted();
    }

    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeResponse> caller) {
      describeCalls++;
      Fault fault = describeFaults.poll();
      if (fault != null) {
        fault.strike(() -> {}, caller);
        return;
      }
      DescribeResponse stale = staleDescription;
      caller.onNext(stale == null ? cluster.describe(FakeNode.this) : stale);
      caller.onCompleted();
    }
  }

  private final class Kv extends KvGrpc.KvImplBase {
    @Override
    public void get(GetRequest request, StreamObserver<GetResponse> caller) {
      answer(
          request,
          led(request.getConsistency(), List.of(request.getKey())),
          caller,
          () -> {
            GetResponse.Builder answer = GetResponse.newBuilder().setHeader(header());
            Value value = data.get(request.getKey());
            return value == null ? answer.build() : answer.setValue(value).build();
          });
    }

    @Override
    public void multiGet(MultiGetRequest request, StreamObserver<MultiGetResponse> caller) {
      answer(
          request,
          led(request.getConsistency(), request.getKeysList()),
          caller,
          () ->
              MultiGetResponse.newBuilder()
                  .addAllValues(
                      request.getKeysList().stream().map(FakeNode.this::optional).toList())
                  .build());
    }

    @Override
    public void exists(ExistsRequest request, StreamObserver<ExistsResponse> caller) {
      answer(
          request,
          led(request.getConsistency(), List.of(request.getKey())),
          caller,
          () ->
              ExistsResponse.newBuilder()
                  .setHeader(header().toBuilder().setEpoch(1))
                  .setExists(data.containsKey(request.getKey()))
                  .build());
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> caller) {
      writeIds.add(request.getWriteId());
      answer(
          request,
          led(Consistency.CONSISTENCY_STRONG, List.of(request.getKey())),
          caller,
          () -> {
            long version =
                write(
                    request.getWriteId(),
                    () -> cluster.change(request.getKey(), value(request.getValue(), offset)));
            return PutResponse.newBuilder().setHeader(header()).setVersion(version).build();
          });
    }

    /** Knows only puts. */
    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> caller) {
      List<TxnPut> puts = request.getWritesList().stream().map(TxnWrite::getPut).toList();
      answer(
          request,
          led(Consistency.CONSISTENCY_STRONG, puts.stream().map(TxnPut::getKey).toList()),
          caller,
          () -> {
            write(
                request.getWriteId(),
                () ->
                    puts.forEach(
                        put -> cluster.change(put.getKey(), value(put.getValue(), offset))));
            return TxnResponse.newBuilder().setHeader(header()).build();
          });
    }

    @Override
    public void delete(DeleteRequest request, StreamObserver<DeleteResponse> caller) {
      writeIds.add(request.getWriteId());
      answer(
          request,
          led(Consistency.CONSISTENCY_STRONG, List.of(request.getKey())),
          caller,
          () -> {
            long version =
                write(request.getWriteId(), () -> cluster.change(request.getKey(), null));
            return DeleteResponse.newBuilder().setHeader(header()).setVersion(version).build();
          });
    }

    @Override
    public void clear(ClearRequest request, StreamObserver<ClearResponse> caller) {
      Served served = serve(request.getRange(), false, ByteString.EMPTY, true);
      int first = cluster.shardOf(request.getRange().getStart());
      answer(
          request,
          List.of(first),
          caller,
          () -> {
            served.entries.keySet().forEach(data::remove);
            applied++;
            ClearResponse.Builder answer = ClearResponse.newBuilder().setHeader(header());
            return (served.rest == null ? answer : answer.setRest(served.rest)).build();
          });
    }

    @Override
    public StreamObserver<PipelineRequest> pipeline(StreamObserver<PipelineResponse> stream) {
      pipelines++;
      if (!knowsPipelines) {
        return super.pipeline(stream);
      }
      return new FakePipeline(this, stream, limits);
    }

    @Override
    public void scan(ScanRequest request, StreamObserver<ScanResponse> caller) {
      requests.add(request);
      Served served =
          serve(
              request.getRange(),
              request.getReverse(),
              request.getAfter(),
              request.getConsistency() != Consistency.CONSISTENCY_EVENTUAL);
      List<ScanResponse> chunks = new ArrayList<>();
      chunks.add(ScanResponse.newBuilder().setHeader(header()).build());
      for (List<ByteString> keys :
          chunks(served, request.getReverse(), request.getAfter(), request.getLimit())) {
        ScanResponse.Builder chunk = ScanResponse.newBuilder();
        keys.forEach(
            key -> chunk.addEntries(Entry.newBuilder().setKey(key).setValue(data.get(key))));
        chunks.add(chunk.build());
      }
      if (served.rest != null) {
        chunks.add(ScanResponse.newBuilder().setRest(served.rest).build());
      }
      stream(chunks, served.notLeader, (ServerCallStreamObserver<ScanResponse>) caller);
    }

    @Override
    public void keys(KeysRequest request, StreamObserver<KeysResponse> caller) {
      requests.add(request);
      Served served =
          serve(
              request.getRange(),
              request.getReverse(),
              request.getAfter(),
              request.getConsistency() != Consistency.CONSISTENCY_EVENTUAL);
      List<KeysResponse> chunks = new ArrayList<>();
      chunks.add(KeysResponse.newBuilder().setHeader(header()).build());
      for (List<ByteString> keys :
          chunks(served, request.getReverse(), request.getAfter(), request.getLimit())) {
        chunks.add(KeysResponse.newBuilder().addAllKeys(keys).build());
      }
      if (served.rest != null) {
        chunks.add(KeysResponse.newBuilder().setRest(served.rest).build());
      }
      stream(chunks, served.notLeader, (ServerCallStreamObserver<KeysResponse>) caller);
    }
  }

  static Value value(ByteString bytes, long version) {
    return Value.newBuilder().setData(bytes).setVersion(version).setModifiedMillis(5).build();
  }

  private static List<List<ByteString>> chunks(
      Served served, boolean reverse, ByteString after, long limit) {
    NavigableMap<ByteString, Value> left =
        reverse ? served.entries.descendingMap() : served.entries;
    if (!after.isEmpty()) {
      left = left.tailMap(after, false);
    }
    List<ByteString> keys = new ArrayList<>(left.keySet());
    if (limit > 0 && limit < keys.size()) {
      keys = keys.subList(0, (int) limit);
    }
    List<List<ByteString>> chunks = new ArrayList<>();
    for (int i = 0; i < keys.size(); i += CHUNK) {
      chunks.add(keys.subList(i, Math.min(i + CHUNK, keys.size())));
    }
    return chunks;
  }

  /** Sends the chunks as fast as the client takes them, as the real node does. */
  private <A> void stream(
      List<A> chunks, @Nullable FailureStatus notLeader, ServerCallStreamObserver<A> caller) {
    if (notLeader != null) {
      caller.onError(notLeader.toException());
      return;
    }
    Deque<A> left = new ArrayDeque<>(chunks);
    ScanFault fault = scanFaults.poll();
    int breakAt = fault == null ? -1 : Math.max(0, chunks.size() - fault.afterChunks());
    caller.setOnCancelHandler(() -> cancelled.incrementAndGet());
    caller.setOnReadyHandler(() -> send(left, breakAt, fault, caller));
  }

  private <A> void send(
      Deque<A> left, int breakAt, @Nullable ScanFault fault, ServerCallStreamObserver<A> caller) {
    while (caller.isReady()) {
      if (fault != null && left.size() <= breakAt) {
        caller.onError(fault.status().asRuntimeException());
        return;
      }
      A chunk = left.poll();
      if (chunk == null) {
        caller.onCompleted();
        return;
      }
      chunksSent++;
      caller.onNext(chunk);
    }
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
  }
}
