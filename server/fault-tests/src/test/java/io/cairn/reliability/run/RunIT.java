package io.cairn.reliability.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.testdefaults.CommitSeed;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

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

  private static final String CLUSTER = " each=1 plain=true small=true disk=ext4";
  private static final String NETWORK = " each=1 plain=true disk=memory";

  /** Each has about a minute of rows. */
  private static final List<String> SAMPLES =
      List.of(
          "kill,kill,power-cut,power-cut,failed-sync nodes=1 shards=8" + CLUSTER,
          "kill-leader,kill-follower,pause,isolation,one-way rounds=3 plain=true small=true",
          "peer-in-controller,cut-others,isolated-other" + NETWORK,
          "wiped-directory,split,merge,full-disk" + CLUSTER,
          "upgrade" + CLUSTER,
          "client-in-other,mtu-other,leader-unreachable" + NETWORK,
          "kill-controller,transfer,read-lease beside=backup" + CLUSTER,
          // Release 0.5 refuses bursts on this slow disk.
          "bursts,rolling-restart seed=62 disk=machine small=false level=3 each=1");

  static Stream<String> ofThisCommit() {
    return CommitSeed.oneIn(SAMPLES.size(), SAMPLES);
  }

  @ParameterizedTest
  @MethodSource("ofThisCommit")
  void passes(String sample) throws Exception {
    String plan = sample.contains("seed=") ? sample : sample + " seed=1";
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
