package io.cairn.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.client.CairnClient;
import io.cairn.client.CallListener;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.PutAllException;
import io.cairn.client.ScanOptions;
import io.cairn.client.TextTransaction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.yaml.snakeyaml.Yaml;

/** Runs the table that the Python and Node.js clients run too. It explains its own words. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientTableTest extends NodeWithCallers {
  private static final Path TABLE = Path.of("../clients/tests/table.json");
  private static final int FILL = 5_000;

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory, Map.of("split-keys", "m", "limits.max-value", "16KiB")));
  }

  @BeforeEach
  void clear() {
    store.clear();
  }

  @AfterAll
  void end() {
    stop();
  }

  private static List<Map<String, Object>> rows(String part) throws IOException {
    Map<String, List<Map<String, Object>>> table = new Yaml().load(Files.readString(TABLE));
    return Objects.requireNonNull(table.get(part));
  }

  static List<Map<String, Object>> bulk() throws IOException {
    return rows("bulk");
  }

  static List<Map<String, Object>> transactions() throws IOException {
    return rows("transactions");
  }

  /** Without the row for a limit of 0, which is how Java says that there is no limit. */
  static List<Map<String, Object>> scans() throws IOException {
    return rows("scans").stream().filter(row -> !Objects.equals(row.get("limit"), 0)).toList();
  }

  private static List<String> words(Map<String, Object> row, String column) {
    return Stream.of(String.valueOf(row.get(column)).split(" ", -1))
        .filter(word -> !word.isEmpty())
        .flatMap(word ->
            word.equals("FILL")
                ? IntStream.range(0, FILL).mapToObj(i -> "fill/" + i + "=")
                : Stream.of(word))
        .toList();
  }

  private String stored() {
    return store.scan("").entrySet().stream()
        .filter(entry -> !entry.getKey().startsWith("fill/"))
        .map(entry -> entry.getKey() + "=" + entry.getValue())
        .collect(joining(" "));
  }

  @ParameterizedTest
  @MethodSource
  void scans(Map<String, Object> row) {
    store.putAll(Map.of("a", "1", "b1", "1", "b2", "1", "b3", "1", "n", "1", "z", "1"));
    ScanOptions options = scanOf(row);
    List<String> own = row.containsKey("own") ? words(row, "own") : List.of();
    Map<String, String> found =
        store.transact(tx -> {
          own.forEach(write -> write(tx, write.split(":", -1)));
          return tx.scan(options);
        });
    assertThat(found.keySet()).containsExactlyElementsOf(words(row, "found"));
    assertThat(store.scan(options)).containsExactlyEntriesOf(found);
    try (Stream<byte[]> keys = client.keys(options).stream()) {
      assertThat(keys.map(key -> new String(key, UTF_8))).containsExactlyElementsOf(found.keySet());
    }
    assertThat(stored()).isEqualTo(row.getOrDefault("stored", "a=1 b1=1 b2=1 b3=1 n=1 z=1"));
  }

  private static ScanOptions scanOf(Map<String, Object> row) {
    KeyRange range =
        row.get("prefix") instanceof String prefix
            ? KeyRange.prefix(prefix)
            : KeyRange.between(String.valueOf(row.get("start")), String.valueOf(row.get("end")));
    ScanOptions forward =
        ScanOptions.in(range)
            .after(String.valueOf(row.getOrDefault("after", "")))
            .limit(row.get("limit") instanceof Integer limit ? limit : 0);
    return row.containsKey("reverse") ? forward.reversed() : forward;
  }

  private static void write(TextTransaction tx, String[] verbAndKey) {
    String key = verbAndKey[1];
    switch (verbAndKey[0]) {
      case "put" -> tx.put(key, "2");
      case "delete" -> tx.delete(key);
      case "increment" -> tx.increment(key, 1);
      case "clear" -> tx.clear(key.isEmpty() ? KeyRange.all() : KeyRange.prefix(key));
      default -> throw new IllegalArgumentException(verbAndKey[0]);
    }
  }

  @ParameterizedTest
  @MethodSource
  void bulk(Map<String, Object> row) {
    List<String> words = words(row, "entries");
    List<String> remaining = List.of();
    String ends = "done";
    try {
      putAll(words, row.containsKey("reuses"));
    } catch (PutAllException failed) {
      remaining = failed.remaining(words);
      ends =
          failed.failures().entrySet().stream()
              .map(each -> each.getKey() + ":" + each.getValue().reason())
              .collect(joining(" "));
    } catch (NullPointerException | ClassCastException refused) {
      ends = "refused";
    } catch (ArithmeticException thrown) {
      ends = "thrown";
    }
    if (row.containsKey("ends")) {
      assertThat(List.of(ends, stored()))
          .containsExactly("" + row.get("ends"), "" + row.get("stored"));
    }
    if (row.containsKey("repeated")) {
      putAll(remaining.stream().map(word -> word.replace("LARGE", "fixed")).toList(), false);
      assertThat(stored()).isEqualTo(row.get("repeated"));
    }
    assertThat(store.count("fill/")).isEqualTo(words.size() < FILL ? 0 : FILL);
  }

  /** The input is a collection, so that no timer decides which entries are read together. */
  @SuppressWarnings({"unchecked", "NullAway"}) // the entries of some rows are meant to be wrong
  private void putAll(List<String> words, boolean reuses) {
    byte[] buffer = new byte[1];
    try (CairnClient own = TestNodes.clientOf(node).build()) {
      List<?> entries =
          Lists.transform(words, word -> entryOrNull(word, own, reuses ? buffer : null));
      own.putAll((List<Map.Entry<byte[], byte[]>>) entries);
    }
  }

  private static @Nullable Object entryOrNull(
      String word, CairnClient own, byte @Nullable [] buffer) {
    return switch (word) {
      case "NULL" -> null;
      case "TEXT" -> "ab";
      case "TRIPLE" -> List.of("a", "1", "2");
      case "RECORD" -> Map.of("key", "a", "value", "1");
      case "THROW" -> throw new ArithmeticException();
      default -> {
        String[] parts = word.split("=", -1);
        byte[] value =
            parts[1].equals("LARGE") ? new byte[(16 << 10) + 1] : parts[1].getBytes(UTF_8);
        if (parts[1].equals("CLOSE")) {
          own.close();
        } else if (buffer != null) {
          buffer[0] = value[0];
          value = buffer;
        }
        yield new SimpleEntry<>(parts[0].getBytes(UTF_8), parts[1].equals("NULL") ? null : value);
      }
    };
  }

  @ParameterizedTest
  @MethodSource
  void transactions(Map<String, Object> row) {
    Steps function = new Steps(words(row, "steps"));
    String ends = "done";
    try (DistributedKVStore own =
        DistributedKVStore.over(TestNodes.clientOf(node).listener(function.holdRead()).build())) {
      try {
        own.transact(function::run);
      } catch (IllegalStateException refused) {
        ends = "refused";
      } catch (ArithmeticException thrown) {
        ends = "thrown";
      } finally {
        function.mayGoOn.countDown();
      }
    }
    assertThat(List.of(ends, stored()))
        .containsExactly("" + row.get("ends"), "" + row.get("stored"));
    assertThatThrownBy(() -> function.runs.get(0).put("late", ""))
        .hasMessageContaining("has ended");
  }

  /** The steps of a transaction. */
  private static final class Steps {
    final List<String> steps;
    final List<TextTransaction> runs = new ArrayList<>();
    final CountDownLatch isReading = new CountDownLatch(1);
    final CountDownLatch mayGoOn = new CountDownLatch(1);

    Steps(List<String> steps) {
      this.steps = steps;
    }

    /** Keeps the read of "start" unfinished. */
    CallListener holdRead() {
      return (call, nanos, retries, failure) -> {
        if (call.equals("Get") && steps.contains("start")) {
          isReading.countDown();
          Uninterruptibles.awaitUninterruptibly(mayGoOn);
        }
      };
    }

    Object run(TextTransaction tx) {
      runs.add(tx);
      Runnable restock = () -> tx.put("stock", Objects.requireNonNullElse(tx.get("stock"), "1"));
      List<Boolean> read = new ArrayList<>();
      List<CompletableFuture<?>> started = new ArrayList<>();
      Object result = "none";
      for (String step : steps) {
        switch (step) {
          case "put" -> tx.put("order", "1");
          case "get" -> read.add(tx.exists("order"));
          case "getNone" -> List.<String>of().forEach(key -> read.add(tx.exists(key)));
          case "start" -> {
            started.add(CompletableFuture.runAsync(restock, task -> new Thread(task).start()));
            Uninterruptibles.awaitUninterruptibly(isReading);
          }
          case "join" -> {
            mayGoOn.countDown();
            started.forEach(CompletableFuture::join);
          }
          case "throw" -> throw new ArithmeticException();
          case "pairs" -> result = read.iterator();
          case "later" -> result = new FutureTask<>(() -> "sent");
          case "work" -> result = new FutureTask<>(restock, "restocked");
          default -> throw new AssertionError(step);
        }
      }
      return result;
    }
  }
}
