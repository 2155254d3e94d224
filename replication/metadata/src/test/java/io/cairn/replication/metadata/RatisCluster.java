package io.cairn.replication.metadata;

import static org.awaitility.Awaitility.await;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.AtOnce;
import io.cairn.replication.core.TestPorts;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.metadata.RatisOptions.Peer;
import io.cairn.replication.metadata.RatisOptions.Timing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Members of a quorum in this process, which may join and leave. */
final class RatisCluster implements AutoCloseable {
  static {
    // Ratis' own threads may throw while it closes, which would fail a wait in any other test.
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
  }

  static final Duration LIMIT = Duration.ofSeconds(30);

  /**
   * The default timing, but with a longer proposal limit, so that a busy machine does not fail a
   * test.
   */
  private static final Timing PATIENT =
      new Timing(
          Timing.defaults().electionMin(), Timing.defaults().electionMax(), LIMIT.minusSeconds(1));

  final List<Peer> peers;
  private final int founders;
  private final Path directory;
  private final UnaryOperator<RatisOptions> options;
  private final SortedMap<Integer, RatisMetadata> running = new TreeMap<>();

  /**
   * @param addresses number of possible members
   * @param founders number of members that start the quorum; the others join
   */
  RatisCluster(int addresses, int founders, Path directory, UnaryOperator<RatisOptions> options)
      throws IOException {
    this.founders = founders;
    this.directory = directory;
    this.options = options;
    List<Peer> all = new ArrayList<>();
    for (int port : TestPorts.take(addresses)) {
      all.add(new Peer(all.size() + 1, "127.0.0.1", port));
    }
    peers = List.copyOf(all);
  }

  static RatisCluster ofThree(Path directory) throws IOException {
    RatisCluster cluster = new RatisCluster(3, 3, directory, options -> options);
    cluster.startAll(1, 2, 3);
    return cluster;
  }

  static RatisOptions withTiming(RatisOptions old, RatisOptions.Timing timing) {
    return with(old, timing, old.storage());
  }

  static RatisOptions withStorage(RatisOptions old, RatisOptions.Storage storage) {
    return with(old, old.timing(), storage);
  }

  private static RatisOptions with(
      RatisOptions old, RatisOptions.Timing timing, RatisOptions.Storage storage) {
    return new RatisOptions(
        old.self(),
        old.founders(),
        old.cluster(),
        old.directory(),
        old.listenHost(),
        timing,
        storage,
        old.tls());
  }

  static RatisMetadata start(RatisOptions options) throws IOException {
    RatisMetadata member = RatisMetadata.waiting(options, () -> false);
    try {
      member.begin();
    } catch (IOException | RuntimeException e) {
      member.close();
      throw e;
    }
    return member;
  }

  RatisMetadata start(int nodeId) throws IOException {
    RatisMetadata member = start(options(nodeId));
    running.put(nodeId, member);
    return member;
  }

  /**
   * Starts a member that calls {@code isFull} after each failure, and every second while the disk
   * is full.
   */
  RatisMetadata startOnDisk(int nodeId, BooleanSupplier isFull) throws IOException {
    RatisMetadata member = new RatisMetadata(options(nodeId), cause -> isFull.getAsBoolean());
    running.put(nodeId, member);
    member.begin();
    return member;
  }

  /** Returns the directory of a member's log. */
  Path log(int nodeId) throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("n" + nodeId), 2)) {
      return files.filter(path -> path.endsWith("current")).findFirst().orElseThrow();
    }
  }

  RatisMetadata waiting(int nodeId) {
    RatisMetadata member = RatisMetadata.waiting(options(nodeId), () -> false);
    running.put(nodeId, member);
    return member;
  }

  RatisMetadata join(int nodeId) throws IOException {
    RatisMetadata member = waiting(nodeId);
    member.join();
    return member;
  }

  RatisOptions options(int nodeId) {
    List<Peer> begun = nodeId <= founders ? peers.subList(0, founders) : List.of();
    return options.apply(
        withTiming(
            RatisOptions.of(peers.get(nodeId - 1), begun, "test", directory.resolve("n" + nodeId)),
            PATIENT));
  }

  void wipe(int nodeId) throws IOException {
    DurableFiles.delete(directory.resolve("n" + nodeId));
  }

  void startAll(int... nodeIds) throws IOException {
    for (int nodeId : nodeIds) {
      start(nodeId);
    }
  }

  void stop(int nodeId) {
    RatisMetadata member = running.remove(nodeId);
    if (member != null) {
      member.close();
    }
  }

  RatisMetadata member(int nodeId) {
    RatisMetadata member = running.get(nodeId);
    if (member == null) {
      throw new IllegalStateException("node " + nodeId + " does not run");
    }
    return member;
  }

  RatisMetadata any() {
    return member(running.firstKey());
  }

  Collection<RatisMetadata> members() {
    return running.values();
  }

  /** Waits for a controller and returns it. */
  int controller() {
    return await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(5))
        .until(
            () ->
                running.entrySet().stream()
                    .filter(entry -> entry.getValue().isController())
                    .mapToInt(Map.Entry::getKey)
                    .findFirst()
                    .orElse(0),
            nodeId -> nodeId != 0);
  }

  ClusterMetadata apply(MetadataChange change) throws Exception {
    return applyBy(any(), change);
  }

  static ClusterMetadata applyBy(RatisMetadata member, MetadataChange change) throws Exception {
    return ((Applied) member.propose(change).get(LIMIT.toSeconds(), TimeUnit.SECONDS)).metadata();
  }

  void awaitAllKnow(ClusterMetadata metadata) {
    await()
        .atMost(LIMIT)
        .until(() -> members().stream().allMatch(member -> member.current().equals(metadata)));
  }

  @Override
  public void close() {
    AtOnce.forEach(running.values(), RatisMetadata::close);
    running.clear();
  }
}
