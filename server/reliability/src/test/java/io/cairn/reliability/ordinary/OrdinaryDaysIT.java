package io.cairn.reliability.ordinary;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A sample of {@code server/reliability/run ordinary}, on a day that release 0.5 fails. */
@Tag("system")
@EnabledOnOs(OS.LINUX)
class OrdinaryDaysIT {
  private static final Path CAIRN = Path.of("../cli/target/cairn/bin/cairn");

  @Test
  void aNodeWithASlowDiskServesBurstsAndRestarts(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
    long seed = 62;
    assertThat(Installation.of(seed).syncMillis()).isEqualTo(60);
    List<String> printed = new ArrayList<>();

    boolean hasPassed = OrdinaryDays.run(CAIRN, folder, seed, "bursts,restarts", printed::add);

    assertThat(hasPassed).as("%s%nThe logs are in %s", String.join("\n", printed), folder).isTrue();
    assertThat(printed).last().asString().contains("after the restart of node 1");
  }
}
