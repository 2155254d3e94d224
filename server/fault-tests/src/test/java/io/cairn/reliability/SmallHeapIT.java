package io.cairn.reliability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.client.Changes;
import io.cairn.client.WatchOptions;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.WatchRequest;
import io.grpc.Context;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A packaged node with a small heap gets requests that are each within the documented limits. */
@Tag("system")
@Timeout(300)
class SmallHeapIT {
  private static final int SHARDS = 48;
  private static final ByteString LARGEST = ByteString.copyFrom(new byte[1 << 20]);

  @TempDir static Path directory;
  private static LocalNode node;

  @BeforeAll
  static void start() {
    String splitKeys =
        IntStream.range(1, SHARDS)
            .mapToObj(shard -> key(shard).toStringUtf8())
            .collect(Collectors.joining(","));
    Program small =
        Program.cairn(Path.of("../cli/target/cairn/bin/cairn").toAbsolutePath())
            .with(
                Map.of(
                    "CAIRN_HEAP",
                    "80m",
                    "CAIRN_CDS",
                    "use",
                    "CAIRN_JAVA_OPTS",
                    "-XX:TieredStopAtLevel=1",
                    "CAIRN_SPLIT_KEYS",
                    splitKeys));
    node =
        new LocalNode(
            small,
            LocalNodes.single(1, directory.resolve("data"), LocalNodes.freeAddress()),
            directory.resolve("log"));
    node.start();
    IntStream.range(0, SHARDS).forEach(shard -> node.awaitServing(key(shard)));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void everyShardTakesALargeValueThatAWatchReports() {
    try (CairnClient client =
            CairnClient.builder()
                .endpoints(node.address())
                .deadline(Duration.ofMinutes(1))
                .build();
        Changes changes = client.watch(WatchOptions.all())) {
      IntStream.range(0, SHARDS)
          .forEach(shard -> client.put(key(shard).toByteArray(), LARGEST.toByteArray()));
      List<ByteString> reported = new ArrayList<>();
      while (reported.size() < SHARDS) {
        changes.next().changes().forEach(change -> reported.add(ByteString.copyFrom(change.key())));
      }
      assertThat(reported).doesNotHaveDuplicates();
    }
  }

  @Test
  void largePutsThatArriveTogetherAreAppliedOrRefused() throws InterruptedException {
    PutRequest put = PutRequest.newBuilder().setKey(key(0)).setValue(LARGEST).build();
    int applied = 0;
    for (Future<?> answer :
        Stream.generate(() -> KvGrpc.newFutureStub(node.channel()).put(put)).limit(200).toList()) {
      try {
        answer.get();
        applied++;
      } catch (ExecutionException refused) {
        assertThat(refused).hasMessageContaining("RESOURCE_EXHAUSTED");
      }
    }
    assertThat(applied).isPositive();
  }

  @Test
  void watchesOfManyLongKeysAreRefusedUntilOthersEnd() {
    WatchRequest.Builder request = WatchRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      ByteString start = ByteString.copyFromUtf8("z" + i + "k".repeat(5_000));
      request.addRanges(KeyRange.newBuilder().setStart(start).setEnd(start.concat(key(0))));
    }
    Runnable watch =
        () -> ChangeFeedGrpc.newBlockingStub(node.channel()).watch(request.build()).next();
    try (Context.CancellableContext calls = Context.current().withCancellation()) {
      assertThatThrownBy(() -> IntStream.range(0, 100).forEach(each -> calls.run(watch)))
          .hasMessageContaining("a third of this node's heap");
    }
    assertThat(Waits.until(Duration.ofMinutes(1), 20, () -> catchThrowable(watch::run) == null))
        .isTrue();
  }

  private static ByteString key(int shard) {
    return ByteString.copyFromUtf8(String.valueOf(100 + shard));
  }
}
