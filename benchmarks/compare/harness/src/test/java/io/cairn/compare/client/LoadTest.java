package io.cairn.compare.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LoadTest {
  @Test
  void aWrongResultOfAFeatureCountsAsAFailureAndNotAsACall() throws Exception {
    try (ExecutorService pool = Executors.newCachedThreadPool()) {
      Feature rightOnlyInThreadZero =
          thread -> {
            if (thread == 2) {
              throw new IllegalStateException("refused");
            }
            return thread == 0;
          };
      Measured result = Load.measure(rightOnlyInThreadZero, pool, 3, 0);
      assertThat(result.operations()).isEqualTo(1);
      assertThat(result.failed()).isEqualTo(2);
    }
  }

  @Test
  void fillPutsEachKeyOnce() throws Exception {
    Set<String> put = new TreeSet<>();
    AtomicLong count = new AtomicLong();

    Load.fill(
        (key, value, answer) -> {
          put.add(new String(key, StandardCharsets.US_ASCII));
          count.incrementAndGet();
          answer.succeeded();
        },
        new Dataset(1_000, 128));

    assertThat(put).hasSize(1_000);
    assertThat(count).hasValue(1_000);
  }

  @Test
  void keyThatCouldNotBePutIsAnError() {
    assertThatIllegalStateException()
        .isThrownBy(() ->
            Load.fill(
                (key, value, answer) -> answer.failed(new IllegalStateException("full")),
                new Dataset(1, 128)))
        .withMessage("1 keys could not be put");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void everyOperationCounts(int perSecond) throws Exception {
    AtomicLong all = new AtomicLong();

    ExecutorService store = Executors.newSingleThreadExecutor();
    Measured measured;
    try {
      measured =
          Load.measure(
              (number, answer) -> {
                all.incrementAndGet();
                store.execute(answer::succeeded);
              },
              1,
              perSecond,
              50);
    } finally {
      store.shutdownNow();
    }

    assertThat(measured.operations()).isEqualTo(all.get());
    assertThat(measured.failed()).isZero();
  }

  @Test
  void aFixedRateAlsoSendsWhatAStallHasHeldBack() throws Exception {
    // The first answer comes long after the window has ended.
    Executor late = CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS);
    Measured measured =
        Load.measure(
            (number, answer) -> {
              if (number == 0) {
                late.execute(answer::succeeded);
              } else {
                answer.succeeded();
              }
            },
            1,
            1_000,
            20);

    assertThat(measured.operations()).isEqualTo(20);
  }

  @Test
  void aRangeIsLoadedAgainAfterAFailure() throws Exception {
    Set<String> put = new TreeSet<>();
    AtomicLong calls = new AtomicLong();

    Load.fill(
        (entries, answer) -> {
          if (calls.incrementAndGet() == 2) {
            answer.failed(new IllegalStateException("overloaded"));
            return;
          }
          entries.forEach(entry -> put.add(new String(entry.key(), StandardCharsets.US_ASCII)));
          answer.succeeded();
        },
        new Dataset(1_000, 1024),
        100,
        205);

    assertThat(put).hasSize(105).startsWith("0010240000000100").endsWith("0010240000000204");
  }

  @Test
  void valuesCannotBeCompressed() throws Exception {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new DeflaterOutputStream(packed)) {
      for (Entry entry : new Dataset(1_000, 100).range(0, 1_000)) {
        out.write(entry.value());
      }
    }
    assertThat(packed.size()).isGreaterThanOrEqualTo(100_000);
  }

  @Test
  void aScanMustFindExactlyItsEntries() {
    Dataset data = new Dataset(10, 128);
    List<Entry> expected = data.range(2, 4);
    Entry first = expected.get(0);
    Entry counter = new Entry(Operation.counter(first.key()), new byte[1]);

    assertThat(Entry.match(expected, List.of(first, counter, expected.get(1)))).isTrue();
    assertThat(Entry.match(expected, data.range(2, 3))).isFalse();
    assertThat(Entry.match(expected, data.range(2, 5))).isFalse();
    assertThat(Entry.match(expected, List.of(first, new Entry(data.key(3), data.value(4)))))
        .isFalse();
    assertThatIllegalStateException().isThrownBy(() -> first.requireValue(null));
  }

  @Test
  void dataSetsOfOtherSizesHaveOtherKeys() {
    Dataset data = new Dataset(10, 128);
    assertThat(data.key(3)).hasSize(16).isNotEqualTo(new Dataset(10, 1024).key(3));
    assertThat(data.value(3)).hasSize(128).isEqualTo(new Dataset(10, 128).value(3));
  }

  @Test
  void longKeysAreInOrderAndShareExactlyFiftyBytes() {
    Dataset data = Dataset.parse(new Dataset(3_000, 128, true).toWord());
    List<String> keys = IntStream.range(0, data.size()).mapToObj(data::name).toList();

    assertThat(keys).isSorted().doesNotHaveDuplicates().allMatch(key -> key.length() == 80);
    assertThat(Arrays.mismatch(data.key(0), data.key(2_999))).isEqualTo(50);
    assertThat(Entry.match(data.range(2, 4), data.range(2, 4))).isTrue();
  }

  @Test
  void measurementSurvivesItsLine() {
    Measured measured = new Measured(123_456, 2.5, 0.125, 99.875, 120.5, 7);

    assertThat(Measured.parse(measured.toLine())).isEqualTo(measured);
    assertThat(measured.rate()).isEqualTo(49_382.4);
  }
}
