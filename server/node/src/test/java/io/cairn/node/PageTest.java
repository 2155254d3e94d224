package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.v1.Consistency;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Short scans, on a node with several shards and a single place for an open scan. */
class PageTest extends ClassNodeTest {
  private static final List<String> KEYS = List.of("b", "c", "cc", "d", "g", "h", "hh");

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory, Map.of("split-keys", "c,e,f,h", "limits.max-scans", "1")));
    use(TestNodes.clientOf(node).deadline(Duration.ofMinutes(2)));
    KEYS.forEach(key -> store.put(key, key));
  }

  @ParameterizedTest
  @EnumSource
  void everyPageHasTheKeysOfItsRange(ConsistencyLevel level) {
    Random random = new Random(1);
    for (int i = 0; i < 200; i++) {
      int first = random.nextInt('a', 'j');
      String start = Character.toString(first);
      String end = Character.toString(random.nextInt(first, 'j'));
      String after = random.nextBoolean() ? "" : Character.toString(random.nextInt('a', 'j'));
      boolean reverse = random.nextBoolean();
      int limit = random.nextInt(1, 8);
      List<String> expected =
          (reverse ? KEYS.reversed() : KEYS)
              .stream()
                  .filter(key -> key.compareTo(start) >= 0 && key.compareTo(end) < 0)
                  .filter(key ->
                      after.isEmpty()
                          || (reverse ? after.compareTo(key) : key.compareTo(after)) > 0)
                  .limit(limit)
                  .toList();
      KeyRange range = KeyRange.between(start.getBytes(UTF_8), end.getBytes(UTF_8));
      ScanOptions options =
          new ScanOptions(range, reverse, limit, level, after.getBytes(UTF_8), false);

      List<String> found = new ArrayList<>();
      try (CloseableIterator<byte[]> keys = client.keys(options)) {
        keys.forEachRemaining(key -> found.add(new String(key, UTF_8)));
      }
      List<String> values = new ArrayList<>();
      client.async().scan(options, it -> values.add(new String(it.value().value(), UTF_8))).join();
      assertThat(found).as("case " + i).isEqualTo(expected).isEqualTo(values);
    }
  }

  @Test
  void aCrowdOfShortScansIsNeverRefused() throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Map<String, String>> scan :
          IntStream.range(0, 4_000)
              .mapToObj(_ -> threads.submit(() -> store.scan("c", 10)))
              .toList()) {
        assertThat(scan.get()).containsOnlyKeys("c", "cc");
      }
    }
    assertThat(TestNodes.http(node, "/metrics").body().lines())
        .filteredOn(line -> line.startsWith("cairn_refused_total") && line.contains("OVERLOADED"))
        .allMatch(line -> line.endsWith(" 0.0"));
  }

  @Test
  void aPageEndsWithItsShardAndNamesTheRest() {
    PageRequest.Builder request = PageRequest.newBuilder().setLimit(5).setAfter(bytes("c"));
    PageResponse page = kv.page(request.setKeysOnly(true).build());
    assertThat(page.getEntriesList())
        .map(it -> it.getKey().toStringUtf8())
        .containsExactly("cc", "d");
    assertThat(page.getEntriesList()).noneMatch(it -> it.hasValue());
    assertThat(page.getRest().getStart()).isEqualTo(bytes("e"));
    assertThat(kv.page(request.setLimit(2).build()).hasRest()).isFalse();
  }

  @Test
  void aPageThatIsTooLargeIsRefusedAndTheClientReadsAStream() {
    String value = "v".repeat(400_000);
    List.of("z/1", "z/2", "z/3").forEach(key -> store.put(key, value));
    PageRequest.Builder request = PageRequest.newBuilder().setAfter(bytes("z"));
    assertThat(kv.page(request.setLimit(2).build()).getEntriesCount()).isEqualTo(2);
    assertThat(failureOf(request.setLimit(3))).isEqualTo(Failure.ANSWER_TOO_LARGE);
    assertThat(store.scan("z/", 3)).containsOnlyKeys("z/1", "z/2", "z/3");
  }

  @Test
  void badRequestsAreRefused() {
    for (int limit : List.of(0, 1_001, -1)) {
      assertThat(failureOf(PageRequest.newBuilder().setLimit(limit)))
          .isEqualTo(Failure.TOO_MANY_KEYS);
    }
    PageRequest.Builder snapshot =
        PageRequest.newBuilder().setLimit(1).setConsistency(Consistency.CONSISTENCY_ONE_MOMENT);
    assertThat(failureOf(snapshot)).isEqualTo(Failure.INVALID_CONSISTENCY);
  }

  private Failure failureOf(PageRequest.Builder request) {
    return TestNodes.failureOf(() -> kv.page(request.build())).failure();
  }
}
