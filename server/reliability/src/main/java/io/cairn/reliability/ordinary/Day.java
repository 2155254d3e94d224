package io.cairn.reliability.ordinary;

import static io.cairn.reliability.ordinary.Installation.pick;

import com.google.protobuf.ByteString;
import io.cairn.reliability.network.HostedCluster;
import io.cairn.reliability.network.Hosts;
import io.cairn.reliability.network.Moment;
import io.cairn.reliability.network.Namespaces;
import io.cairn.reliability.network.Router;
import io.cairn.reliability.ordinary.Outcomes.Outcome;
import io.cairn.reliability.ordinary.StalledReaders.Kind;
import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import io.cairn.v1.Consistency;
import io.cairn.v1.KeyRange;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * The life of one healthy {@link Installation}: bursts of calls, readers that stall, and a rolling
 * restart. Each part draws its choices from the seed, so it can be repeated alone. {@link
 * OrdinaryDays} starts the day in namespaces of its own.
 */
public final class Day {
  static final String ALL_PARTS = "bursts,stalls,restarts";

  private static final Duration START_LIMIT = Duration.ofMinutes(2);
  private static final int TRICKLE_DEADLINE_SECONDS = 60;
  private static final int BURSTS = 8;
  private static final int STALL_SECONDS = 60;

  // The stalled readers' data: 32 MiB, which is more than the buffers of a stream hold.
  private static final int ROWS = 128;
  private static final int ROW_BYTES = 256 << 10;
  private static final int ROWS_IN_FLIGHT = 16;

  private final Installation installation;
  private final HostedCluster cluster;
  private final Findings findings = new Findings();
  private final Balancer balancer;
  private final Observer observer;
  private final Traffic traffic;

  private Day(Equipment equipment) throws IOException {
    installation = equipment.installation();
    Router router = new Router(new Hosts(installation.nodes()));
    List<Integer> ids = IntStream.rangeClosed(1, installation.nodes()).boxed().toList();
    if (installation.roundTripMillis() > 0) {
      router.delay(ids, ids, installation.roundTripMillis());
    }
    cluster = new HostedCluster(ids.size(), installation.hasTls(), equipment.folder(), equipment);
    balancer = new Balancer(cluster, router, installation);
    observer = new Observer(cluster, findings);
    traffic = new Traffic(balancer, findings);
  }

  /** Takes {@code CAIRN FOLDER SEED PARTS CGROUPS}. Exits with 0 if nothing was harmed. */
  public static void main(String[] arguments) throws IOException {
    Namespaces.bindToCaller();
    long seed = Long.parseLong(arguments[2]);
    Day day =
        new Day(
            new Equipment(
                Installation.of(seed), Path.of(arguments[0]), Path.of(arguments[1]), arguments[4]));
    try {
      day.live(seed, List.of(arguments[3].split(",")));
    } catch (NotInTimeException stuck) {
      day.findings.add(String.valueOf(stuck.getMessage()));
    }
    System.exit(day.findings.isEmpty() ? 0 : 1);
  }

  private void live(long seed, List<String> parts) {
    balancer.start();
    observer.start();
    awaitWell("the first start", cluster.ids());
    for (String part : parts) {
      SplittableRandom random = new SplittableRandom(31 * seed + part.hashCode());
      switch (part) {
        case "bursts" -> withTrickle(() -> sendBursts(random));
        case "stalls" -> withTrickle(() -> stallReaders(random));
        case "restarts" -> {
          if (installation.hasSpareNode()) {
            withTrickle(this::restartInTurn);
          } else {
            restartInTurn();
          }
        }
        default -> throw new IllegalArgumentException("The parts are " + ALL_PARTS + ".");
      }
      if (!allRun()) {
        findings.add("a node has stopped during the " + part);
        return;
      }
    }
  }

  private void withTrickle(Runnable work) {
    traffic.trickleDuring(TRICKLE_DEADLINE_SECONDS, work);
  }

  private void sendBursts(SplittableRandom random) {
    Waits.pauseMillis(installation.isCold() ? 0 : 3_000);
    for (int i = 0; i < BURSTS; i++) {
      Traffic.Burst burst = Traffic.Burst.draw(random, installation.inFlightLimitBytes());
      traffic.send(burst, bytes(random, burst.valueBytes()));
      Waits.pauseMillis(pick(random, 500, 1_500, 2_500));
    }
  }

  /** Each stream begins on another version of the data, which it keeps from being deleted. */
  private void stallReaders(SplittableRandom random) {
    String prefix = Traffic.prefix(random.nextInt(Traffic.PREFIXES)) + "rows/";
    List<ByteString> keys =
        IntStream.range(0, ROWS).mapToObj(row -> ByteString.copyFromUtf8(prefix + row)).toList();
    StalledReaders readers =
        new StalledReaders(
            KeyRange.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).build(), keys);
    // A program with a leak stalls in the same kind of stream again and again.
    Kind favourite = pick(random, Kind.values());
    int streams = pick(random, 8, 16, 48);
    List<ManagedChannel> channels = cluster.ids().stream().map(cluster::connect).toList();
    Moment began = Moment.now();
    overwrite(keys, random);
    for (int i = 0; i < streams && began.ageSeconds() < STALL_SECONDS && allRun(); i++) {
      Kind kind = random.nextInt(3) == 0 ? pick(random, Kind.values()) : favourite;
      readers.open(kind, channels.get(random.nextInt(channels.size())));
      overwrite(keys, random);
    }
    Findings.note("stalled readers: " + readers.resume(findings));
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private boolean allRun() {
    return cluster.ids().stream().allMatch(id -> cluster.node(id).isRunning());
  }

  private void overwrite(List<ByteString> keys, SplittableRandom random) {
    Deque<CompletableFuture<Outcome>> inFlight = new ArrayDeque<>();
    for (ByteString key : keys) {
      inFlight.add(traffic.put(key, bytes(random, ROW_BYTES), Consistency.CONSISTENCY_STRONG, 60));
      if (inFlight.size() == ROWS_IN_FLIGHT) {
        expectSuccess(inFlight.remove().join());
      }
    }
    inFlight.forEach(put -> expectSuccess(put.join()));
  }

  private void expectSuccess(Outcome put) {
    if (!put.status().isOk()) {
      findings.add("a put beside stalled readers failed " + Traffic.text(put));
    }
  }

  private void restartInTurn() {
    for (int id : cluster.ids()) {
      balancer.drain(id);
      observer.onRestart(id);
      if (cluster.node(id).stop() != 0) {
        findings.add("node " + id + " did not stop cleanly");
      }
      // A pod's address is closed before its successor starts.
      Waits.until(START_LIMIT, 100, () -> installation.probe().isEmpty() || !balancer.isOpen(id));
      cluster.node(id).launch();
      awaitWell("the restart of node " + id, List.of(id));
    }
  }

  private void awaitWell(String event, List<Integer> started) {
    Moment began = Moment.now();
    if (!Waits.until(
        START_LIMIT,
        250,
        () -> started.stream().allMatch(balancer::isOpen) && observer.obstacles().isEmpty())) {
      throw new NotInTimeException("not well after " + event + ": " + observer.obstacles());
    }
    Findings.note("well " + Math.round(began.ageSeconds()) + " s after " + event);
    observer.onWell();
    for (int id : started) {
      if (!balancer.admit(id)) {
        throw new NotInTimeException("node " + id + " accepts no connection after " + event);
      }
    }
  }

  private static ByteString bytes(SplittableRandom random, int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
