package io.cairn.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeptDataTest {
  private final List<String> steps = new ArrayList<>();

  @TempDir Path folder;

  /** Runs with a store that fails once there have been so many steps in all. */
  private String run(int mostSteps) throws Exception {
    try (KeptData data = new KeptData(folder, 250_000)) {
      data.prepare(
          new KeptData.Writes() {
            @Override
            public void load(int from, int to) throws IOException {
              step(from + "-" + to);
            }

            @Override
            public long overwrite() throws IOException {
              step("overwrite");
              return 100_000;
            }

            private void step(String name) throws IOException {
              if (steps.size() == mostSteps) {
                throw new IOException("killed");
              }
              steps.add(name);
            }
          },
          0.5);
      return data.describe();
    }
  }

  @Test
  void loadingAndAgeingContinueAfterABreak() throws Exception {
    assertThatIOException().isThrownBy(() -> run(1));
    assertThatIOException().isThrownBy(() -> run(4));
    run(9);

    assertThat(run(9)).isEqualTo("250,000 of 250,000 keys loaded, overwritten 0.80 times");
    assertThat(steps)
        .containsExactly("0-100000", "100000-200000", "200000-250000", "overwrite", "overwrite");
  }
}
