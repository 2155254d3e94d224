package io.cairn.compare.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LoadTest {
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
        .isThrownBy(
            () ->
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
              (key, value, answer) -> {
                all.incrementAndGet();
                store.execute(answer::succeeded);
              },
              new Dataset(10, 128),
              () -> 0,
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
  void dataSetsOfOtherSizesHaveOtherKeys() {
    Dataset data = new Dataset(10, 128);
    assertThat(data.key(3)).hasSize(16).isNotEqualTo(new Dataset(10, 1024).key(3));
    assertThat(data.value(3)).hasSize(128).isEqualTo(new Dataset(10, 128).value(3));
  }

  @Test
  void measurementSurvivesItsLine() {
    Measured measured = new Measured(123_456, 2.5, 0.125, 99.875, 120.5, 7);

    assertThat(Measured.parse(measured.toLine())).isEqualTo(measured);
    assertThat(measured.rate()).isEqualTo(49_382.4);
  }
}
