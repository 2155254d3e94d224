package io.cairn.reliability;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three packaged nodes through the most common faults. For the long run and all other faults,
 * see server/reliability/run.
 */
@Tag("cluster")
@EnabledOnOs(OS.LINUX) // where 127.0.1.2 is this machine too
class ClusterFaultsIT {
  private static final long SEED = 20261125;

  @TempDir Path directory;

  @Test
  void noConfirmedStrongWriteIsLostAndWhatIsReadIsLinearizable() throws Exception {
    assertHoldsThrough(
        "kill-leader",
        "pause",
        "isolation",
        "kill-follower",
        "pause",
        "isolation",
        "pause",
        "isolation");
  }

  /** The upgrade is first, so that the kills meet the journal that it has begun. */
  @Test
  @Tag("soak")
  void theSameHoldsThroughAnUpgradeAndALostDisk() throws Exception {
    assertHoldsThrough(
        "upgrade", "kill-leader", "kill-follower", "pause", "isolation", "wiped-directory");
  }

  private void assertHoldsThrough(String... faults) throws Exception {
    ByteArrayOutputStream story = new ByteArrayOutputStream();
    Path cairn = Path.of("../cli/target/cairn/bin/cairn").toRealPath();
    Experiment experiment =
        new Experiment(
            cairn,
            directory,
            new Random(SEED),
            new PrintStream(story, true, StandardCharsets.UTF_8));
    try (ClusterRounds rounds = new ClusterRounds(experiment, 3, SEED, false)) {
      ClusterReport report = rounds.runOnce(List.of(faults));

      assertThat(report.good()).as("%s%n%s", report, story).isTrue();
      assertThat(report.failovers().count()).isEqualTo(1);
      // With hardly any load the test would prove nothing.
      assertThat(report.checked()).isGreaterThan(1_000);
    }
  }
}
