package io.cairn.reliability;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the packaged node with -9 under load again and again. For the long run, see
 * server/reliability/run.
 */
@Tag("cluster")
class KillMinusNineIT {

  private static final long SEED = 20261124;

  @TempDir Path directory;

  @Test
  void noAcknowledgedWriteIsLost() throws Exception {
    assertNothingIsLost(8);
  }

  @Test
  @Tag("soak")
  void noAcknowledgedWriteIsLostInManyKills() throws Exception {
    assertNothingIsLost(20);
  }

  private void assertNothingIsLost(int kills) throws Exception {
    ByteArrayOutputStream story = new ByteArrayOutputStream();
    Path cairn = Path.of("../cli/target/cairn/bin/cairn").toRealPath();
    Experiment experiment =
        new Experiment(
            cairn,
            directory,
            new Random(SEED),
            new PrintStream(story, true, StandardCharsets.UTF_8));

    Experiment.Report report = Kills.run(experiment, kills);

    assertThat(report.good()).as("%s%n%s", report, story).isTrue();
    assertThat(report.runs()).isEqualTo(kills);
    // With hardly any load the test would prove nothing.
    assertThat(report.acknowledged()).isGreaterThan(1_000);
  }
}
