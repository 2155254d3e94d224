package io.cairn.reliability.size;

import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.reliability.FaultyDisk;
import io.cairn.reliability.load.Documents;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.rig.load.Answer;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;

/**
 * Offers a node on a slow disk three times the gets and puts that it can do, with a deadline of 1
 * s. It does so at capacities of hundreds and of thousands of calls a second, from one plain stub,
 * and from one Java client with its defaults. The node must keep most of its capacity, and most of
 * the other calls must fail within half of their deadline.
 */
public final class Overload {
  private static final int OFFERED_TIMES = 3;
  private static final double MIN_SHARE = 0.7;
  private static final double MIN_QUICK_SHARE = 0.7;
  private static final Duration DEADLINE = Duration.ofSeconds(1);
  private static final int UNDER_WAY = 40_000;
  private static final int SECONDS = 12;
  private static final String CLIENT = ", Java client";
  private static final String PLAIN = ", plain";

  /** Beyond this capacity a stub of grpc-java would overload itself; see {@link WireCalls}. */
  private static final int MAX_OF_STUB = 1_000;

  private static final Duration WARM_UP = Duration.ofSeconds(60);

  /** A small cache and small records, so that the disk is the limit and not the processors. */
  private static final Map<String, String> SMALL =
      Map.of(
          "CAIRN_STORAGE_BLOCK_CACHE", "8MiB",
          "CAIRN_STORAGE_WRITE_MEMORY", "16MiB",
          "CAIRN_STORAGE_WRITE_BUFFER", "8MiB",
          "CAIRN_LIMITS_MAX_VALUE", "64KiB",
          "CAIRN_LOG_MAX_RECORD", "256KiB");

  /**
   * @param valueBytes 0 for gets
   * @param saturating so many calls under way keep the disk busy
   */
  private record Load(String name, int diskMillis, int valueBytes, int saturating) {
    boolean has(String caller, Pattern cases) {
      return cases.matcher(name + caller).find();
    }
  }

  private static final List<Load> LOADS =
      List.of(
          new Load("gets, reads of 10 ms", 10, 0, 32),
          new Load("gets, reads of 1 ms", 1, 0, 32),
          new Load("puts of 4 KiB, fsyncs of 100 ms", 100, 4 << 10, 640),
          new Load("puts of 40 KiB, fsyncs of 100 ms", 100, 40 << 10, 64));

  private final Documents documents = Documents.ofMib(200);
  private final LocalNode node;
  private final FaultyDisk disk;

  private Overload(LocalNode node, FaultyDisk disk) {
    this.node = node;
    this.disk = disk;
  }

  /** Runs the cases in whose names the pattern is found. Returns true if all of them pass. */
  public static boolean run(Path cairn, Path folder, Pattern cases)
      throws IOException, InterruptedException {
    List<Load> loads =
        LOADS.stream().filter(load -> load.has(CLIENT, cases) || load.has(PLAIN, cases)).toList();
    if (loads.isEmpty()) {
      throw new IllegalArgumentException("No case matches '" + cases + "'; try 'Java client'.");
    }
    Path data = folder.resolve("data");
    FaultyDisk disk = FaultyDisk.create(folder.resolve("disk"), data);
    try (LocalNode node =
            new LocalNode(
                Program.cairn(cairn).with(disk.environment()).with(SMALL),
                LocalNodes.single(1, data, LocalNodes.freeAddress()),
                folder.resolve("node.log"));
        CairnClient patient = CairnClient.connect(node.start())) {
      Overload overload = new Overload(node, disk);
      overload.documents.load(patient);
      boolean passed = true;
      overload.warmUp(patient);
      for (Load load : loads) {
        passed &= overload.holds(load, patient, cases);
      }
      return passed;
    }
  }

  /**
   * Lets the node's JVM compile each kind of call and of failure, as it has in a node that serves.
   * Few calls are under way, which leaves the compiler a processor.
   */
  private void warmUp(CairnClient client) throws InterruptedException {
    byte[] key = {'w'};
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFrom(key)).build();
    KvGrpc.KvStub stub = KvGrpc.newStub(node.channel());
    List<Operations> kinds =
        List.of(
            calls(client, new byte[0]),
            (number, answer) -> answer.from(client.async().put(key, key)),
            plainCalls(new byte[0]),
            (number, answer) ->
                stub.withDeadlineAfter(1, TimeUnit.MINUTES).put(put, new Outcome<>(answer)),
            (number, answer) -> stub.get(GetRequest.getDefaultInstance(), new Outcome<>(answer)));
    Lanes.runFor(
        kinds.size(),
        WARM_UP,
        (number, answer) -> kinds.get((int) (number % kinds.size())).start(number, answer));
  }

  /**
   * The control of a failure is the rate of plain calls without a delay. If the machine cannot
   * serve as many as were offered, its processors were the limit, and the case gets a slower disk.
   */
  private boolean holds(Load load, CairnClient patient, Pattern cases)
      throws IOException, InterruptedException {
    byte[] value = Documents.value(load.valueBytes);
    for (int millis = load.diskMillis; ; millis *= 2) {
      delay(load, millis);
      double capacity = rate(load, calls(patient, value));
      if (holds(load, capacity, value, cases)) {
        return true;
      }
      delay(load, 0);
      double control = rate(load, plainCalls(value));
      System.out.printf(
          Locale.ROOT,
          "%s: missed with %d ms; %.0f a second without a delay%n",
          load.name,
          millis,
          control);
      if (OFFERED_TIMES * capacity <= control) {
        return false;
      }
    }
  }

  private static double rate(Load load, Operations calls) throws InterruptedException {
    return Lanes.runFor(load.saturating, Duration.ofSeconds(SECONDS / 2), calls).perSecond();
  }

  private boolean holds(Load load, double capacity, byte[] value, Pattern cases)
      throws IOException, InterruptedException {
    try (CairnClient hasty =
            CairnClient.builder().endpoints(node.address()).deadline(DEADLINE).build();
        WireCalls wire = new WireCalls(node.address(), DEADLINE)) {
      boolean clientHolds =
          !load.has(CLIENT, cases) || holds(load.name + CLIENT, capacity, calls(hasty, value));
      boolean plainHolds =
          !load.has(PLAIN, cases)
              || (capacity < MAX_OF_STUB
                  ? holds(load.name + PLAIN + " stub", capacity, plainCalls(value))
                  : holds(load.name + PLAIN + " calls", capacity, wireCalls(wire, value)));
      return clientHolds && plainHolds;
    }
  }

  private void delay(Load load, int millis) {
    disk.delayReads(load.valueBytes == 0 ? millis : 0);
    disk.delaySyncs(load.valueBytes == 0 ? 0 : millis);
  }

  private Operations calls(CairnClient client, byte[] value) {
    return value.length == 0
        ? (number, answer) -> answer.from(client.async().get(documents.anyKey()))
        : (number, answer) -> answer.from(client.async().put(documents.anyKey(), value));
  }

  private Operations plainCalls(byte[] value) {
    KvGrpc.KvStub stub = KvGrpc.newStub(node.channel());
    ByteString data = ByteString.copyFrom(value);
    return (number, answer) -> {
      KvGrpc.KvStub hasty = stub.withDeadlineAfter(DEADLINE.toNanos(), TimeUnit.NANOSECONDS);
      ByteString key = ByteString.copyFrom(documents.anyKey());
      if (data.isEmpty()) {
        hasty.get(GetRequest.newBuilder().setKey(key).build(), new Outcome<>(answer));
      } else {
        hasty.put(
            PutRequest.newBuilder().setKey(key).setValue(data).build(), new Outcome<>(answer));
      }
    };
  }

  private Operations wireCalls(WireCalls wire, byte[] value) {
    ByteString data = ByteString.copyFrom(value);
    return (number, answer) -> {
      ByteString key = ByteString.copyFrom(documents.anyKey());
      if (data.isEmpty()) {
        wire.start(KvGrpc.getGetMethod(), GetRequest.newBuilder().setKey(key).build(), answer);
      } else {
        PutRequest put = PutRequest.newBuilder().setKey(key).setValue(data).build();
        wire.start(KvGrpc.getPutMethod(), put, answer);
      }
    };
  }

  private static boolean holds(String name, double capacity, Operations calls)
      throws InterruptedException {
    Failures failures = new Failures();
    PacedLoop loop =
        new PacedLoop(
            new Schedule.Open(Math.round(OFFERED_TIMES * capacity)), UNDER_WAY, LoopClock.real());
    Timeline timeline =
        loop.start(name, (number, answer) -> calls.start(number, failures.counting(answer)));
    Waits.pauseMillis(SECONDS * 1_000L);
    loop.finish();
    // In the first seconds, the queues only fill.
    double done =
        timeline.answersBySecond().subList(SECONDS / 3, SECONDS - 1).stream()
            .mapToLong(Long::longValue)
            .average()
            .orElse(0);
    System.out.printf(
        Locale.ROOT,
        "%s: capacity %.0f a second, under overload %.2f of it; by second %s;"
            + " %.2f of the failures were quick %s%n",
        name,
        capacity,
        done / capacity,
        timeline.answersBySecond(),
        failures.quickShare(),
        failures.byReason);
    return done >= MIN_SHARE * capacity && failures.quickShare() >= MIN_QUICK_SHARE;
  }

  /** The failures of the calls that begin once the queues have filled. */
  private static final class Failures {
    private final long filledNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS / 3);
    private final Map<String, Integer> byReason = new ConcurrentSkipListMap<>();
    private final LongAdder quick = new LongAdder();

    Answer counting(Answer answer) {
      long beganNanos = System.nanoTime();
      return new Answer() {
        @Override
        public void succeeded() {
          answer.succeeded();
        }

        @Override
        public void failed(Throwable cause) {
          if (beganNanos - filledNanos >= 0) {
            byReason.merge(reasonOf(cause), 1, Integer::sum);
            quick.add(System.nanoTime() - beganNanos < DEADLINE.toNanos() / 2 ? 1 : 0);
          }
          answer.failed(cause);
        }
      };
    }

    private static String reasonOf(Throwable cause) {
      if (cause instanceof WireCalls.Ended) {
        return String.valueOf(cause.getMessage());
      }
      return cause instanceof CairnException known
          ? known.reason().name()
          : Status.fromThrowable(cause).getCode().name();
    }

    double quickShare() {
      int all = byReason.values().stream().mapToInt(Integer::intValue).sum();
      return all == 0 ? 1 : quick.doubleValue() / all;
    }
  }

  private record Outcome<R>(Answer answer) implements StreamObserver<R> {
    @Override
    public void onNext(R response) {}

    @Override
    public void onError(Throwable cause) {
      answer.failed(cause);
    }

    @Override
    public void onCompleted() {
      answer.succeeded();
    }
  }
}
