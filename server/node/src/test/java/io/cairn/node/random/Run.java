package io.cairn.node.random;

import static io.cairn.node.random.Span.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One run of a script on one store: its clients, its model and its watches. */
final class Run implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);

  final Model model = new Model();
  final CairnClient client;
  final List<ManagedChannel> channels;
  final List<Watcher> watchers = new ArrayList<>();

  /** Null if the store keeps its one shard. */
  final @Nullable Reshaper reshaper;

  /** Only watches. So its map of the shards is often out of date. */
  private final CairnClient watching;

  /**
   * The answers that said less than usual, as they may after a timeout or a change of leader. That
   * must be rare.
   */
  final List<String> vagueAnswers = new ArrayList<>();

  Run(
      List<CairnNode> nodes,
      boolean pipelining,
      List<List<Span>> watched,
      @Nullable Reshaper reshaper) {
    String endpoints = Stores.endpoints(nodes);
    channels = nodes.stream().map(TestNodes::channel).toList();
    this.reshaper = reshaper;
    client =
        CairnClient.builder()
            .endpoints(endpoints)
            .pipelining(pipelining)
            .requestTimeout(PATIENCE)
            .deadline(PATIENCE)
            .build();
    watching = CairnClient.builder().endpoints(endpoints).deadline(PATIENCE).build();
    watched.forEach(spans -> watchers.add(new Watcher(watching, model, spans, reshaper)));
  }

  /** Waits until no shard is about to change its epoch. */
  void awaitStableLeaders() {
    if (reshaper != null) {
      reshaper.awaitEnd(() -> {});
      reshaper.awaitReplicas();
    }
  }

  /**
   * Sends writes, and returns their answer. Returns null if there is nothing more to compare: the
   * call has rightly failed as NOT_A_NUMBER, or its outcome was unknown and the model has caught
   * up.
   *
   * @param isMet true if the conditions of the writes hold
   */
  <T> @Nullable T writeOrNull(List<Op> writes, boolean isMet, Supplier<T> call) {
    Map<String, String> after = model.values();
    boolean hasSums = !isMet || writes.stream().allMatch(write -> write.applyTo(after));
    try {
      T answer = call.get();
      assertThat(hasSums).as("an increment without a sum was accepted").isTrue();
      return answer;
    } catch (CairnException failed) {
      if (failed.reason() == Failure.OUTSIDE_RETRY_WINDOW) {
        settle(failed, isMet && hasSums ? writes : List.of());
      } else if (hasSums || failed.reason() != Failure.NOT_A_NUMBER) {
        throw failed;
      }
      return null;
    }
  }

  /** Requires that all or none of the writes were applied, and tells the model which. */
  void settle(CairnException unknown, List<Op> writes) {
    vagueAnswers.add(unknown.getMessage());
    Map<String, KeyValue> found = new TreeMap<>();
    try (CloseableIterator<KeyValue> scan = client.scan(ScanOptions.all())) {
      scan.forEachRemaining(entry -> found.put(text(entry.key()), entry));
    }
    boolean isChanged = !found.keySet().equals(model.values().keySet());
    for (Model.Write entry : model.in(Span.ALL)) {
      KeyValue now = found.get(entry.key);
      isChanged |=
          now == null
              || !text(now.value().value()).equals(entry.value)
              || (entry.version() != 0 && entry.version() != now.value().version());
    }
    if (isChanged) {
      writes.forEach(write -> write.applyTo(model));
    }
    Reads.Scan.ALL.run(this);
    watchers.forEach(Watcher::forget); // a write may have left no trace but in the feed
  }

  @Override
  public void close() {
    watchers.forEach(Watcher::forget);
    watching.close();
    client.close();
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
