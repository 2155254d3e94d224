package io.cairn.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LockstepTest {
  private static volatile boolean isOn;

  private final Random noise = new Random(2);
  private long nanos;
  private long batches;

  /** The machine's speed drifts by a factor of three, and every second batch is slower. */
  private String measure(double cost) throws InterruptedException {
    Lockstep lockstep =
        new Lockstep(
            Lockstep.findSwitch("io.cairn.benchmarks.LockstepTest.isOn"),
            () -> {
              double speed = 2 + Math.sin(++batches / 500.0) + batches % 2 * 0.02;
              nanos +=
                  Math.round(1e6 * speed * (isOn ? 1 + cost : 1) * noise.nextDouble(0.97, 1.03));
            });
    List<Lockstep.Pair> pairs = new ArrayList<>();
    while (pairs.size() < 5_000) {
      pairs.add(lockstep.pair(() -> nanos));
    }
    return Lockstep.report(pairs);
  }

  @Test
  void equalVariantsAreEqual() throws InterruptedException {
    assertThat(measure(0)).containsPattern("median (0.999|1.00[01]) .* sums (0.999|1.00[01])");
  }

  @Test
  void threePercentShow() throws InterruptedException {
    assertThat(measure(0.03)).containsPattern("median 1.0(29|30|31) .* sums 1.0(29|30|31)");
  }

  @Test
  void aWrongSwitchIsNotTakenForEqualVariants() {
    for (String name : List.of("isOn", "a.B.isOn", "io.cairn.benchmarks.LockstepTest.nanos")) {
      assertThatIllegalArgumentException().isThrownBy(() -> Lockstep.findSwitch(name));
    }
  }
}
