package io.cairn.node.random;

import static io.cairn.node.random.Span.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ScanOptions;
import io.cairn.client.VersionedValue;
import io.cairn.client.WriteOption;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.SetSetting;
import io.cairn.v1.WatchRequest;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sends random requests to random nodes, several at a time, and cancels some of them. */
final class Barrage implements AutoCloseable {
  private static final int AT_ONCE = 8;

  /** True to let the nodes forward every second call. That takes longer, so it is for the night. */
  private static final boolean FORWARDS = Boolean.getBoolean("cairn.random.forwards");

  /** The methods of all public services. Those with more shapes occur more often. */
  private static final List<MethodDescriptor> METHODS =
      Stream.of(
              GetRequest.getDescriptor(),
              WatchRequest.getDescriptor(),
              ChangeRequest.getDescriptor())
          .flatMap(type -> type.getFile().getServices().stream())
          .flatMap(service -> service.getMethods().stream())
          .flatMap(method -> Collections.nCopies(weight(method), method).stream())
          .toList();

  private final long seed;
  private final Random random;
  private final List<CairnNode> nodes;
  private final NodeConfig.Limits limits;
  private final List<ManagedChannel> channels;
  private final StopAlarm alarm;
  private final List<ByteString> cursors = new ArrayList<>();
  private final Deque<RawCall> underWay = new ArrayDeque<>();
  private final Set<String> answered = new TreeSet<>();
  private final Set<String> refused = new TreeSet<>();
  private int step;

  Barrage(long seed, List<CairnNode> nodes) {
    this.seed = seed;
    this.nodes = nodes;
    limits = nodes.getFirst().config().limits();
    random = new Random(seed);
    channels = nodes.stream().map(TestNodes::channel).toList();
    alarm = new StopAlarm(nodes);
  }

  private static int weight(MethodDescriptor method) {
    return switch (method.getName()) {
      case "Status", "Describe" -> 1;
      case "Txn", "Watch", "Pipeline", "Change" -> 15;
      default -> 5;
    };
  }

  /**
   * @param changesCluster true to send an operator's requests too
   */
  void send(int requests, boolean changesCluster) {
    List<MethodDescriptor> methods =
        METHODS.stream()
            .filter(each -> changesCluster || !each.getName().equals("Change"))
            .toList();
    for (int i = 0; i < requests; i++, step++) {
      RawCall call = call(methods.get(random.nextInt(methods.size())));
      call.send();
      if (random.nextInt(30) == 0) {
        call.cancel();
      } else {
        underWay.add(call);
      }
      if (underWay.size() > AT_ONCE) {
        finishOldest();
      }
    }
    while (!underWay.isEmpty()) {
      finishOldest();
    }
  }

  private RawCall call(MethodDescriptor method) {
    // The real cursors differ from run to run. They must not change the later requests.
    Random own = new Random(random.nextLong());
    Shapes shapes = new Shapes(own, limits, cursors);
    List<ByteString> requests = new ArrayList<>();
    do {
      ByteString request = shapes.message(method.getInputType()).toByteString();
      requests.add(own.nextInt(15) == 0 ? shapes.damage(request) : request);
    } while (method.isClientStreaming() && own.nextInt(3) == 0);
    return new RawCall(
        channels.get(random.nextInt(channels.size())), method, requests, FORWARDS && step % 2 == 0);
  }

  private void finishOldest() {
    try {
      boolean isAnswered = underWay.element().finish(cursors, limits.maxMessageBytes());
      alarm.requireSilence();
      (isAnswered ? answered : refused).add(underWay.remove().name());
    } catch (Exception | AssertionError failed) {
      throw failure(
          "The first of these calls has failed:\n"
              + underWay.stream().map(RawCall::toString).collect(Collectors.joining("\n")),
          failed);
    }
  }

  /** Gives each shard entries of the largest size. Random requests rarely manage that. */
  void putLargestEntries() {
    try (CairnClient client = connect()) {
      for (String key : Shapes.KEYS) {
        client.put(
            Arrays.copyOf(bytes(key), limits.maxKeyBytes()),
            new byte[limits.maxValueBytes()],
            WriteOption.expireAfter(Duration.ofDays(3_650)));
      }
    } catch (RuntimeException failed) {
      throw failure("The largest entries were refused.", failed);
    }
  }

  private CairnClient connect() {
    return CairnClient.builder().endpoints(Stores.endpoints(nodes)).deadline(Run.PATIENCE).build();
  }

  /** Requires that the nodes still serve every key, and hold no memory for the requests. */
  void requireRecovery() {
    try (CairnClient client = connect()) {
      Set<String> all = METHODS.stream().map(MethodDescriptor::getName).collect(Collectors.toSet());
      assertThat(answered).as("methods that gave an answer").containsAll(all);
      refused.addAll(List.of("Status", "Describe")); // their requests have no fields
      assertThat(refused).as("methods that refused a request").containsAll(all);
      // A valid request may have asked for more in-sync replicas than there are, for example.
      for (ClusterSetting setting : ClusterSetting.values()) {
        SetSetting.Builder reset = SetSetting.newBuilder().setName(setting.title()).setValue("0");
        client.change(ChangeRequest.newBuilder().setSetSetting(reset).build());
      }
      for (String key : Shapes.KEYS) {
        client.put(bytes(key), bytes("served"));
        assertThat(client.get(bytes(key))).extracting(VersionedValue::text).isEqualTo("served");
      }
      for (ScanOptions whole : List.of(ScanOptions.all(), ScanOptions.all().reversed())) {
        List<String> keys = new ArrayList<>();
        try (CloseableIterator<byte[]> scan = client.keys(whole)) {
          scan.forEachRemaining(key -> keys.add(Span.text(key)));
        }
        assertThat(keys).containsAll(Shapes.KEYS);
      }
      for (CairnNode node : nodes) {
        await("no bytes in flight").until(() -> TestNodes.inFlightBytes(node) == 0);
      }
      alarm.requireSilence();
    } catch (RuntimeException | AssertionError failed) {
      throw failure("All calls have ended.", failed);
    }
  }

  private AssertionError failure(String calls, Throwable cause) {
    return Seeds.failure(
        RandomRequestProperties.class, seed, "step " + step + ". " + alarm + "\n" + calls, cause);
  }

  @Override
  public void close() {
    alarm.close();
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
