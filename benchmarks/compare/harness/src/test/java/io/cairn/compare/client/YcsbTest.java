package io.cairn.compare.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.rig.load.Answer;
import io.cairn.rig.load.Operations;
import java.util.Arrays;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;

class YcsbTest {
  private static final int DRAWS = 200_000;

  @Test
  void workloadBPutsOnceInTwentyCalls() {
    int[] calls = new int[2];
    Operations mix =
        Ycsb.mix(Operation.YCSB_B, (number, answer) -> calls[0]++, (number, answer) -> calls[1]++);
    Answer unused =
        new Answer() {
          @Override
          public void succeeded() {}

          @Override
          public void failed(Throwable cause) {}
        };
    for (int i = 0; i < DRAWS; i++) {
      mix.start(i, unused);
    }
    assertThat(calls[0] + calls[1]).isEqualTo(DRAWS);
    assertThat(calls[1]).isBetween(9_000, 11_000);
  }

  @Test
  void onlyYcsbHasPopularKeys() {
    // Of 1,000 keys, Zipf's law gives the first 12.9 % of the calls.
    assertThat(mostDrawn(Operation.YCSB_C)).isBetween(24_000, 28_000);
    assertThat(mostDrawn(Operation.STRONG_GET)).isLessThan(400);
  }

  private static int mostDrawn(Operation operation) {
    int[] drawn = new int[1_000];
    IntSupplier keys = Ycsb.keys(operation, drawn.length);
    for (int i = 0; i < DRAWS; i++) {
      drawn[keys.getAsInt()]++;
    }
    return Arrays.stream(drawn).max().orElseThrow();
  }
}
