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

/** Cuts the power of the packaged node under load. For the long run, see server/reliability/run. */
@Tag("system")
class PowerCutsIT {
  private static final long SEED = 20261229;

  @Test
  void noAcknowledgedWriteIsLost(@TempDir Path directory) throws Exception {
    ByteArrayOutputStream story = new ByteArrayOutputStream();
    Experiment experiment =
        new Experiment(
            Path.of("../cli/target/cairn/bin/cairn").toRealPath(),
            directory.toRealPath(),
            new Random(SEED),
            new PrintStream(story, true, StandardCharsets.UTF_8));

    Experiment.Report report = PowerCuts.run(experiment, "ext4", 5);

    assertThat(report.good()).as("%s%n%s", report, story).isTrue();
    assertThat(report.runs()).isEqualTo(5);
    // With hardly any load the test would prove nothing.
    assertThat(report.acknowledged()).isGreaterThan(500);
  }
}
