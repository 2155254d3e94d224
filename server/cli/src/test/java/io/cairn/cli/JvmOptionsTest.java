package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The user's JVM options win over those of {@code bin/cairn}. A real JVM prints its flags. */
class JvmOptionsTest {
  private static final List<String> VARIABLES =
      List.of("CAIRN_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

  @TempDir Path folder;

  private record Output(String out, String err) {
    void assertFlag(String name, String value) {
      assertThat(out + err).containsPattern(" " + name + " += " + value + " ");
    }
  }

  @BeforeEach
  void install() throws IOException {
    Files.writeString(
        Files.createDirectory(folder.resolve("bin")).resolve("cairn"),
        Files.readString(Path.of("src/main/dist/bin/cairn")).replaceAll("@\\w+\\.flags@", ""));
    Files.createFile(Files.createDirectory(folder.resolve("lib")).resolve("cairn.jar"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"start", "put", "import", "backup", "migrate", "bench", "demo"})
  void everyCommandRunsWithTheUsersCollector(String command) throws Exception {
    for (String variable : VARIABLES) {
      run(command, Map.of(variable, "-XX:+UseG1GC")).assertFlag("UseG1GC", "true");
    }
    run(command, Map.of("CAIRN_JAVA_OPTS", "-XX:+UseZGC")).assertFlag("UseZGC", "true");
  }

  @ParameterizedTest
  @CsvSource({
    "put,    JAVA_TOOL_OPTIONS, -Xmx400m,                      MaxHeapSize, 419430400",
    "put,    CAIRN_JAVA_OPTS,   -Xms400m,                      InitialHeapSize, 419430400",
    "backup, CAIRN_JAVA_OPTS,   -Xmx32m,                       MaxHeapSize, 33554432",
    "start,  CAIRN_JAVA_OPTS,   -Xmx32m,                       MaxHeapSize, 33554432",
    "start,  CAIRN_HEAP,        32m,                           MaxHeapSize, 33554432",
    "start,  CAIRN_JAVA_OPTS,   -XX:MaxRAM=4g -XX:MaxRAMPercentage=50, MaxHeapSize, 2147483648",
    "put,    JDK_JAVA_OPTIONS,  -XX:TieredStopAtLevel=4,       TieredStopAtLevel, 4",
    "start,  JAVA_TOOL_OPTIONS, -XX:-ExitOnOutOfMemoryError,   ExitOnOutOfMemoryError, false",
    "start,  CAIRN_JAVA_OPTS,   -XX:+UnlockDiagnosticVMOptions, AsyncDeflationInterval, 5000",
    // The other defaults stay.
    "put,    CAIRN_JAVA_OPTS,   -XX:+UseG1GC,                  MaxHeapSize, 268435456",
    "put,    CAIRN_JAVA_OPTS,   -XX:+UseGCOverheadLimit,       UseSerialGC, true",
    "start,  CAIRN_JAVA_OPTS,   -XX:MaxRAM=16g -Xms32m,        MaxHeapSize, 1073741824",
  })
  void anOptionReplacesOnlyTheDefaultsThatItClashesWith(
      String command, String variable, String options, String flag, String value) throws Exception {
    run(command, Map.of(variable, options)).assertFlag(flag, value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"@options", "-XX:VMOptionsFile=options"})
  void optionsInAFileCountToo(String option) throws Exception {
    Files.writeString(folder.resolve("options"), "\"-XX:+UseG1GC\"\n");

    run("put", Map.of("CAIRN_JAVA_OPTS", option)).assertFlag("UseG1GC", "true");
  }

  @Test
  void theDefaultsOfTheDemosNodesYieldToo() throws Exception {
    String demo = "-Xmx256m -XX:TieredStopAtLevel=1";

    run("start", Map.of("_CAIRN_DEFAULTS", demo)).assertFlag("MaxHeapSize", "268435456");
    run("start", Map.of("_CAIRN_DEFAULTS", demo, "JAVA_TOOL_OPTIONS", "-Xms400m"))
        .assertFlag("InitialHeapSize", "419430400");
  }

  @Test
  void theUsersLogIsWritten() throws Exception {
    Output output = run("put", Map.of("JAVA_TOOL_OPTIONS", "-Xlog:gc:stderr -Xlog:gc:file=gc.log"));

    assertThat(output.err()).contains("Using Serial");
    assertThat(folder.resolve("gc.log")).content().contains("Using Serial");
  }

  @Test
  void aLogThatNamesNoOutputStaysOutOfTheData() throws Exception {
    Output output = run("put", Map.of("JAVA_TOOL_OPTIONS", "-Xlog:gc -Xlog:gc+init::time"));

    assertThat(output.out()).doesNotContain("Using Serial", "Heap Max Capacity");
    assertThat(output.err()).contains("Using Serial", "Heap Max Capacity");
  }

  @Test
  void theErrorsOfTheJvmGoToStderr() throws Exception {
    Output output = run("put", Map.of("CAIRN_JAVA_OPTS", "-XX:+UseG1GC -XX:+UseZGC"));

    assertThat(output.out()).isEmpty();
    assertThat(output.err()).contains("Multiple garbage collectors selected");
  }

  private Output run(String command, Map<String, String> users) throws Exception {
    Path out = folder.resolve("out");
    Path err = folder.resolve("err");
    ProcessBuilder builder =
        new ProcessBuilder("sh", "bin/cairn", command)
            .directory(folder.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("CAIRN_") || VARIABLES.contains(name));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("CAIRN_CDS", "off");
    environment.putAll(users);
    environment.merge("CAIRN_JAVA_OPTS", " -XX:+PrintFlagsFinal -version", String::concat);
    builder.start().waitFor();
    return new Output(Files.readString(out), Files.readString(err));
  }
}
