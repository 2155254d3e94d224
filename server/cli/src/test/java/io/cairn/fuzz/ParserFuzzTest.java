package io.cairn.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.Jazzer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@link ParserFuzzer} in a process with a small heap: a fixed number of inputs from a
 * fixed seed, or with {@code -Dcairn.fuzz.minutes=30} for that long from a fresh seed. An input
 * that fails is saved in {@code target/fuzz}.
 */
@Tag("slow")
class ParserFuzzTest {
  private static final int MINUTES = Integer.getInteger("cairn.fuzz.minutes", 0);
  private static final int RUNS = 50_000;

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS) // the fuzzer has its own limit for each input
  void everyParserAcceptsOrRefusesEveryInput(@TempDir Path corpus, @TempDir Path scratch)
      throws IOException, InterruptedException {
    Path findings = Files.createDirectories(Path.of("target", "fuzz").toAbsolutePath());
    Path log = findings.resolve("fuzzer.log");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:+EnableDynamicAgentLoading",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Djava.io.tmpdir=" + scratch,
                "-D" + FuzzTarget.SCRATCH + "=" + scratch,
                "-D"
                    + TextTargets.TLS_FOLDER
                    + "="
                    + Path.of("../node/src/test/resources/tls").toAbsolutePath(),
                Jazzer.class.getName(),
                "--target_class=" + ParserFuzzer.class.getName(),
                "--target_args=" + corpus,
                "--instrumentation_includes=io.cairn.**",
                "--custom_hook_includes=io.cairn.**",
                "-max_len=4096",
                "-timeout=120",
                "-reload=0",
                corpus.toString()));
    command.addAll(
        MINUTES == 0
            ? List.of("-seed=1", "-runs=" + RUNS)
            : List.of("-max_total_time=" + 60 * MINUTES));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(findings.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process fuzzer = builder.start();
    try {
      int exitCode = fuzzer.waitFor();
      String output = Files.readString(log, StandardCharsets.ISO_8859_1);
      String end = output.substring(Math.max(0, output.length() - 8_000));
      assertThat(exitCode).as(end).isZero();
      assertThat(end).containsPattern("Done \\d+ runs");
    } finally {
      fuzzer.destroyForcibly();
    }
  }
}
