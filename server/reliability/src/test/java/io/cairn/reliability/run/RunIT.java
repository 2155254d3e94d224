package io.cairn.reliability.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Samples of the fault run with packaged nodes. They share the machine with other tests, so no time
 * is judged.
 */
@Tag("cluster")
@Tag("system")
@EnabledOnOs(OS.LINUX)
class RunIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kill,kill,power-cut,power-cut,failed-sync plain=true nodes=1 shards=8 small=true disk=ext4 each=1 seed=1",
        "kill-leader,kill-follower,pause,isolation,one-way plain=true small=true rounds=3 seed=1",
        "peer-in-controller,cut-others,isolated-other plain=true disk=memory each=1 seed=1",
        // Release 0.5 refuses bursts on this slow disk.
        "bursts,rolling-restart seed=62 disk=machine small=false level=3 each=1"
      })
  void passes(String plan) throws Exception {
    List<String> printed = new ArrayList<>();

    boolean hasPassed =
        Run.run(
            Path.of("../cli/target/cairn/bin/cairn"),
            folder,
            Plan.parse(List.of(("0s " + plan + " timed=false").split(" "))),
            printed::add);

    assertThat(hasPassed).as(String.join("\n", printed)).isTrue();
    // With hardly any load the run would prove nothing.
    assertThat(printed.get(printed.size() - 2))
        .containsPattern("\\d{4} operations checked, \\d{4,} writes confirmed");
  }
}
