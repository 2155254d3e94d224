package io.cairn.reliability.faults;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.load.Ledger;
import io.cairn.reliability.load.Senders;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MomentsGrpc;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.OpenMomentResponse;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * Streams whose readers take one message and then stall. When a reader continues, it must get its
 * whole result, or an error that says that it was cut off.
 */
final class StalledReaders {
  /** The kinds of stream that a program can read. */
  enum Kind {
    STRONG_SCAN,
    EVENTUAL_SCAN,
    SNAPSHOT_SCAN,
    KEYS,
    MOMENT,
    WATCH,
    WATCH_WITH_SNAPSHOT,
    PIPELINE
  }

  private static final int STALL_SECONDS = 60;

  // The readers' data: 32 MiB, which is more than the buffers of a stream hold.
  private static final int ROWS = 128;
  private static final int ROW_BYTES = 256 << 10;
  private static final int ROWS_IN_FLIGHT = 16;

  private static final int PIPELINED_GETS = 16;
  private static final int RESUME_SECONDS = 120;
  private static final Set<Status.Code> CUT_OFF =
      EnumSet.of(
          Status.Code.CANCELLED,
          Status.Code.ABORTED,
          Status.Code.RESOURCE_EXHAUSTED,
          Status.Code.UNAVAILABLE);

  private final KeyRange range;
  private final List<ByteString> keys;
  private final List<Reader<?>> readers = new ArrayList<>();

  /** The range has exactly these keys, and all are overwritten after each stream has begun. */
  private StalledReaders(KeyRange range, List<ByteString> keys) {
    this.range = range;
    this.keys = keys;
  }

  /** Each stream begins on another version of the data, which it keeps from being deleted. */
  static void stall(Site site, Trial trial) {
    SplittableRandom random = trial.random();
    String prefix = trial.bulk().newKey(trial.anyOf(site.homes())) + "/";
    List<ByteString> keys =
        IntStream.range(0, ROWS).mapToObj(row -> ByteString.copyFromUtf8(prefix + row)).toList();
    StalledReaders readers =
        new StalledReaders(
            KeyRange.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).build(), keys);
    // A program with a leak stalls in the same kind of stream again and again.
    Kind favourite = Installation.pick(random, Kind.values());
    int streams = Installation.pick(random, 8, 16, 48);
    List<ManagedChannel> channels =
        site.cluster().ids().stream().map(site.cluster()::connect).toList();
    boolean hasAll = readers.tryOverwrite(site, trial);
    for (int i = 0; hasAll && i < streams && trial.start().ageSeconds() < STALL_SECONDS; i++) {
      readers.open(
          random.nextInt(3) == 0 ? Installation.pick(random, Kind.values()) : favourite,
          trial.anyOf(channels));
      hasAll = readers.tryOverwrite(site, trial);
    }
    trial.figure(readers.resume(trial).toString());
    channels.forEach(ManagedChannel::shutdownNow);
  }

  /** Returns false if a put has failed. */
  private boolean tryOverwrite(Site site, Trial trial) {
    for (List<ByteString> some : Lists.partition(keys, ROWS_IN_FLIGHT)) {
      List<CompletableFuture<Outcomes.Outcome>> puts = new ArrayList<>();
      for (ByteString key : some) {
        Ledger.Sender sender =
            Senders.of(
                KvGrpc.newFutureStub(site.balancer().next()).withDeadlineAfter(1, TimeUnit.MINUTES),
                Consistency.CONSISTENCY_STRONG);
        puts.add(
            Outcomes.Outcome.of(
                () -> trial.bulk().write(key.toStringUtf8(), ROW_BYTES, true, sender)));
      }
      List<Outcomes.Outcome> failed =
          puts.stream().map(CompletableFuture::join).filter(put -> !put.status().isOk()).toList();
      if (!failed.isEmpty()) {
        trial.expectNone("puts that failed beside stalled readers", failed);
        return false;
      }
    }
    return true;
  }

  /** Opens a stream, and returns when its first message or its end has arrived. */
  private void open(Kind kind, Channel to) {
    Reader<?> reader =
        switch (kind) {
          case STRONG_SCAN -> scan(kind, to, Consistency.CONSISTENCY_STRONG);
          case EVENTUAL_SCAN -> scan(kind, to, Consistency.CONSISTENCY_EVENTUAL);
          case SNAPSHOT_SCAN -> scan(kind, to, Consistency.CONSISTENCY_ONE_MOMENT);
          case KEYS ->
              new Reader<>(kind, keys.size(), KeysResponse::getKeysCount)
                  .start(
                      to, KvGrpc.getKeysMethod(), KeysRequest.newBuilder().setRange(range).build());
          case MOMENT ->
              new Reader<OpenMomentResponse>(kind, 1, message -> message.getMoment() == 0 ? 0 : 1)
                  .start(
                      to,
                      MomentsGrpc.getOpenMethod(),
                      OpenMomentRequest.newBuilder().setRange(range).build());
          case WATCH -> watch(kind, to, WatchRequest.newBuilder().setNow(true));
          case WATCH_WITH_SNAPSHOT -> watch(kind, to, WatchRequest.newBuilder().setSnapshot(true));
          case PIPELINE -> pipeline(kind, to);
        };
    readers.add(reader);
    reader.begun.copy().completeOnTimeout(true, RESUME_SECONDS, TimeUnit.SECONDS).join();
  }

  private Reader<?> scan(Kind kind, Channel to, Consistency level) {
    ScanRequest request = ScanRequest.newBuilder().setRange(range).setConsistency(level).build();
    return new Reader<>(kind, keys.size(), ScanResponse::getEntriesCount)
        .start(to, KvGrpc.getScanMethod(), request);
  }

  private Reader<?> watch(Kind kind, Channel to, WatchRequest.Builder from) {
    return new Reader<>(kind, keys.size(), WatchResponse::getChangesCount)
        .start(to, ChangeFeedGrpc.getWatchMethod(), from.addRanges(range).build());
  }

  private Reader<?> pipeline(Kind kind, Channel to) {
    PipelineRequest.Builder gets = PipelineRequest.newBuilder();
    for (int id = 1; id <= PIPELINED_GETS; id++) {
      gets.addOperations(
          PipelineOperation.newBuilder()
              .setId(id)
              .setGet(GetRequest.newBuilder().setKey(keys.get(id))));
    }
    return new Reader<>(kind, PIPELINED_GETS, PipelineResponse::getAnswersCount)
        .start(to, KvGrpc.getPipelineMethod(), gets.build());
  }

  /** Lets one reader after the other continue, and returns how many ended in which way. */
  private Map<String, Integer> resume(Trial trial) {
    Map<String, Integer> ends = new TreeMap<>();
    for (Reader<?> reader : readers) {
      Status end = reader.resume();
      ends.merge(reader.kind + " " + end.getCode(), 1, Integer::sum);
      boolean isTrimmed = end.getCode() == Status.Code.OUT_OF_RANGE && reader.isWatch();
      if (!end.isOk() && !CUT_OFF.contains(end.getCode()) && !isTrimmed) {
        // Another fault may cause any error, but no incomplete result.
        trial.require(
            !trial.round().hasOneRow() && end.getCode() != Status.Code.DATA_LOSS,
            "a stalled " + reader.kind + " ended with " + end);
      }
    }
    return ends;
  }

  /** Counts the rows of one stream. */
  private static final class Reader<R> extends ClientCall.Listener<R> {
    private final Kind kind;
    private final int expectedRows;
    private final ToIntFunction<R> rowsOf;
    private final CompletableFuture<Boolean> begun = new CompletableFuture<>();
    private final CompletableFuture<Status> ended = new CompletableFuture<>();
    private final CompletableFuture<ClientCall<?, R>> call = new CompletableFuture<>();
    private int rows;

    Reader(Kind kind, int expectedRows, ToIntFunction<R> rowsOf) {
      this.kind = kind;
      this.expectedRows = expectedRows;
      this.rowsOf = rowsOf;
    }

    <Q> Reader<R> start(Channel to, MethodDescriptor<Q, R> method, Q request) {
      ClientCall<Q, R> started = to.newCall(method, CallOptions.DEFAULT);
      call.complete(started);
      started.start(this, new Metadata());
      started.sendMessage(request);
      if (method.getType().clientSendsOneMessage()) {
        started.halfClose();
      }
      started.request(1);
      return this;
    }

    boolean isWatch() {
      return kind == Kind.WATCH || kind == Kind.WATCH_WITH_SNAPSHOT;
    }

    @Override
    public void onMessage(R message) {
      rows += rowsOf.applyAsInt(message);
      begun.complete(true);
      if (rows >= expectedRows) {
        ended.complete(Status.OK);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      begun.complete(true);
      ended.complete(
          status.isOk()
              ? Status.DATA_LOSS.withDescription("success after only " + rows + " rows")
              : status);
    }

    Status resume() {
      call.join().request(Integer.MAX_VALUE);
      Status hung = Status.DEADLINE_EXCEEDED.withDescription("it does not continue");
      Status end = ended.completeOnTimeout(hung, RESUME_SECONDS, TimeUnit.SECONDS).join();
      call.join().cancel("read", null);
      return end;
    }
  }
}
