package io.cairn.reliability.network;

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

/** A few lasting faults of real hosts. {@code server/reliability/run network} checks the times. */
@Tag("cluster")
@Tag("system")
@EnabledOnOs(OS.LINUX)
class NetworkFaultsIT {
  @Test
  void aHealthyMajorityServesWhileTheFaultLasts(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
    String cases = "peer-in-controller,cut-others,isolated-other";
    List<String> printed = new ArrayList<>();

    int exitCode =
        Namespaces.run(
            NetworkRun.class,
            List.of("../cli/target/cairn/bin/cairn", folder.toString(), cases, "untimed"),
            printed::add);

    assertThat(exitCode).as("%s%nThe logs are in %s", String.join("\n", printed), folder).isZero();
    assertThat(printed).last().asString().startsWith("3 cases passed");
  }
}
