package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the script {@code bin/cairn} with a fake Java that only prints how it was called. */
class LauncherTest {

  /**
   * The fake Java. If asked to create the AOT cache, it first waits until the named pipe `begun` is
   * read. Otherwise it prints how it was called.
   */
  private static final String JAVA =
      """
      #!/bin/sh
      while [ $# -gt 0 ]; do
        case $1 in
          -XX:AOTCache=*) printf 'fast\\n%s\\n' "${1##*/}" ;;
          -XX:MaxRAM=* | -XX:ActiveProcessorCount=* | -XX:TrimNative* | -XX:-UseP* | *VerifyShared*) echo "$1" ;;
          start) while [ -n "${UNTIL:-}" ] && [ ! -s "$UNTIL" ]; do :; done ;;
          io.cairn.cli.AotCacheBuilder)
            mkdir "$2-node.aot.training"
            echo $$ >"$2-node.aot.training/pid"
            echo training >"${0%/bin/java}/begun"
            rm -r "$2-node.aot.training"
            for cache in "$2-commands.aot" "$2-node.aot"; do
              echo archive >"$cache"
              cksum <"$cache" >"$cache.sum"
              { echo "$3" && echo 8; } >"$cache.id"
            done
            exit
            ;;
        esac
        shift
      done
      echo "LC_ALL=${LC_ALL:-}"
      echo "LANGUAGE=${LANGUAGE:-}"
      """;

  private static final Map<String, String> WAIT = Map.of("CAIRN_CDS", "wait");

  @TempDir Path folder;
  private Path aotCache;

  @BeforeEach
  void install() throws IOException {
    aotCache = folder.resolve("cairn/lib/cds");
    Path launcher = Path.of("src/main/dist/bin/cairn");
    executable(
        "cairn/bin/cairn",
        Files.readString(launcher)
            .replaceAll("/(proc/meminfo|proc/self/cgroup|sys/fs)", "root/$1"));
    Files.createDirectories(folder.resolve("cairn/lib"));
    Files.createFile(folder.resolve("cairn/lib/cairn.jar"));
    executable("java/bin/java", JAVA);
    Files.writeString(folder.resolve("java/release"), "JAVA_VERSION=\"25.0.1\"\n");
  }

  private void executable(String name, String text) throws IOException {
    Path file = folder.resolve(name);
    Files.createDirectories(file.resolveSibling("."));
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private String run(String command, Map<String, String> environment) throws Exception {
    Path out = folder.resolve("out");
    ProcessBuilder builder =
        new ProcessBuilder("cairn/bin/cairn", command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(out.toFile());
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.matches("LANG|LC_.*|CAIRN_.*|.*JAVA.*_OPTIONS"));
    builder.environment().put("JAVA_HOME", folder.resolve("java").toString());
    builder.environment().put("XDG_CACHE_HOME", folder.resolve("cache").toString());
    builder.environment().putAll(environment);
    Process process = builder.start();
    assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).isZero();
    return Files.readString(out);
  }

  @Test
  void findsItsFolderDespiteCdpath() throws Exception {
    assertThat(run("version", Map.of("CDPATH", ".", "CAIRN_CDS", "off"))).contains("LC_ALL=");
  }

  /** The AOT cache is made even if the command is killed, for example by a slow health check. */
  @Test
  void noCommandWaitsForTheAotCache() throws Exception {
    Path begun = folder.resolve("java/begun");
    assertThat(new ProcessBuilder("mkfifo", begun.toString()).start().waitFor()).isZero();

    assertThat(run("bench", Map.of())).doesNotContain("fast");
    assertThat(run("start", Map.of("CAIRN_CDS", "use"))).doesNotContain("fast");
    assertThat(aotCache).doesNotExist();
    assertThat(run("version", Map.of())).doesNotContain("fast");
    Path pid = aotCache.resolve("java-25-node.aot.training/pid");
    await().until(() -> Files.exists(pid) && Files.size(pid) > 0);
    assertThat(run("version", Map.of())).doesNotContain("fast");

    assertThat(Files.readString(begun)).as("by one process").isEqualTo("training\n");
    await().until(() -> run("bench", Map.of()).contains("fast"));
  }

  /**
   * Linux can share the processors equally between sessions, whatever their processes' priority.
   */
  @Test
  void theSessionThatMakesTheAotCacheHasTheLowestPriority() throws Exception {
    Path ours = Path.of("/proc/self/autogroup");
    assumeThat(ours).exists();
    String before = Files.readString(ours);
    Path begun = folder.resolve("java/begun");
    assertThat(new ProcessBuilder("mkfifo", begun.toString()).start().waitFor()).isZero();

    run("version", Map.of());
    Path pid = aotCache.resolve("java-25-node.aot.training/pid");
    await().until(() -> Files.exists(pid) && Files.size(pid) > 0);
    String its = Files.readString(Path.of("/proc", Files.readString(pid).strip(), "autogroup"));
    Files.readString(begun);
    await().until(() -> run("bench", Map.of()).contains("fast"));

    assumeThat(before).as("this process is scheduled by its session").isNotEmpty();
    assertThat(its).endsWith(" nice 19\n");
    assertThat(ours).hasContent(before);
  }

  @Test
  void anImageCanBeBuiltWithTheAotCache() throws Exception {
    run("version", Map.of("CAIRN_CDS", "wait"));

    assertThat(run("version", Map.of())).startsWith("fast\n");
    assertThat(run("version", Map.of("CAIRN_CDS", "off"))).doesNotContain("fast");
  }

  @Test
  void commandsAndNodesHaveACacheEach() throws Exception {
    run("version", WAIT);

    assertThat(run("get", Map.of())).contains("java-25-commands.aot");
    assertThat(run("start", Map.of())).contains("java-25-node.aot");
  }

  @Test
  void javaChecksACacheOnlyIfItsChecksumIsWrongOrMissing() throws Exception {
    run("version", WAIT);
    assertThat(run("get", Map.of())).startsWith("fast\n").doesNotContain("VerifySharedSpaces");

    Files.writeString(aotCache.resolve("java-25-commands.aot"), "damaged\n");
    Files.delete(aotCache.resolve("java-25-node.aot.sum"));

    assertThat(run("get", Map.of())).contains("-XX:+VerifySharedSpaces");
    assertThat(run("start", Map.of())).contains("-XX:+VerifySharedSpaces");
  }

  /** Without it, an image that a killed build has left half done would never get the other. */
  @Test
  void aCommandUsesItsCacheAndHasTheMissingOneMade() throws Exception {
    run("version", WAIT);
    Files.delete(aotCache.resolve("java-25-node.aot"));

    assertThat(run("get", Map.of("CAIRN_CDS", "use"))).startsWith("fast\n");
    assertThat(run("start", Map.of("CAIRN_CDS", "use"))).doesNotContain("fast");
    assertThat(run("get", WAIT)).startsWith("fast\n");
    assertThat(run("start", Map.of("CAIRN_CDS", "use"))).startsWith("fast\n");
  }

  @Test
  void aNodeThatKeepsRunningMakesTheAotCache() throws Exception {
    executable("quick/sleep", "#!/bin/sh\n");
    String path = folder.resolve("quick") + ":" + System.getenv("PATH");

    run("start", Map.of("PATH", path, "UNTIL", aotCache.resolve("java-25-node.aot.id").toString()));

    await().until(() -> run("start", Map.of("CAIRN_CDS", "use")).contains("fast"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cairn/lib/cairn.jar",
        "cairn/lib/new.jar",
        "cairn/lib/cds/java-25-commands.aot",
        "cairn/lib/cds/java-25-commands.aot.id",
        "java/release"
      })
  void aotCacheThatNoLongerFitsIsReplaced(String changed) throws Exception {
    run("version", WAIT);

    Files.writeString(folder.resolve(changed), "JAVA_VERSION=25\nIMPLEMENTOR=other\n");

    assertThat(run("version", WAIT)).doesNotContain("fast");
    assertThat(run("version", WAIT)).startsWith("fast\n");
  }

  @Test
  void anUnwritableInstallationUsesTheCacheOrNothing() throws Exception {
    Files.createFile(aotCache);

    assertThat(run("version", Map.of("XDG_CACHE_HOME", aotCache.toString()))).startsWith("LC_ALL");
    run("version", WAIT);
    assertThat(run("version", WAIT)).startsWith("fast\n");
  }

  @Test
  void theArchiveIsUsedUnlessTheUsersOptionsClash() throws Exception {
    run("version", WAIT);

    assertThat(run("start", Map.of())).startsWith("fast\n");
    assertThat(run("start", Map.of("CAIRN_JAVA_OPTS", "-Xshare:off"))).doesNotContain("fast");
  }

  @Test
  void theLimitsOfAParentCgroupCountLikeThoseOfItsOwn() throws Exception {
    String slice = "root/sys/fs/cgroup/db.slice/";
    executable("root/proc/self/cgroup", "0::/db.slice/cairn.service\n");
    executable(slice + "cairn.service/memory.max", "max\n");
    executable(slice + "cairn.service/cpu.max", "max 100000\n");
    assertThat(startOnLinux(Map.of())).doesNotContain("-XX");

    executable(slice + "cairn.service/memory.max", (2L << 30) + "\n");
    executable(slice + "cairn.service/cpu.max", "400000 100000\n");
    executable(slice + "cpu.max", "500000 100000\n");
    assertThat(startOnLinux(Map.of())).as("Java sees these itself").doesNotContain("-XX");

    executable(slice + "memory.max", (1 << 30) + "\n");
    executable(slice + "cpu.max", "150000 100000\n");
    assertThat(startOnLinux(Map.of()))
        .contains("MaxRAM=1024m", "ActiveProcessorCount=2")
        .doesNotContain("TrimNative");
    assertThat(
            startOnLinux(Map.of("JAVA_TOOL_OPTIONS", "-XX:MaxRAM=2g -XX:ActiveProcessorCount=3")))
        .doesNotContain("-XX");

    executable(slice + "cairn.service/memory.high", (512 << 20) + "\n");
    assertThat(startOnLinux(Map.of())).contains("MaxRAM=512m", "TrimNative", "-UseParallelGC");
    assertThat(startOnLinux(Map.of("CAIRN_JAVA_OPTS", "-XX:+UseParallelGC")))
        .as("the user has chosen a collector")
        .doesNotContain("-UseParallelGC");
  }

  @Test
  void soDoThoseOfCgroupsOfVersion1() throws Exception {
    String mounts = "root/sys/fs/cgroup/";
    executable("root/proc/self/cgroup", "4:memory:/a/b\n1:cpu,cpuacct:/a/b\n0::/\n");
    executable(mounts + "memory/a/b/memory.limit_in_bytes", "9223372036854771712\n");
    executable(mounts + "memory/a/memory.limit_in_bytes", (512 << 20) + "\n");
    executable(mounts + "cpu/a/b/cpu.cfs_quota_us", "-1\n");
    executable(mounts + "cpu/a/b/cpu.cfs_period_us", "100000\n");
    executable(mounts + "cpu/a/cpu.cfs_quota_us", "20000\n");
    executable(mounts + "cpu/a/cpu.cfs_period_us", "100000\n");

    assertThat(startOnLinux(Map.of()))
        .contains("MaxRAM=512m", "ActiveProcessorCount=1", "TrimNative");
  }

  /** Starts a node on a machine with 16 GiB and 8 processors. */
  private String startOnLinux(Map<String, String> others) throws Exception {
    executable("root/proc/meminfo", "MemTotal: 16777216 kB\n");
    executable("tools/nproc", "#!/bin/sh\necho 8\n");
    Map<String, String> environment = new HashMap<>(others);
    environment.put("PATH", folder.resolve("tools") + ":" + System.getenv("PATH"));
    environment.put("CAIRN_CDS", "off");
    String output = run("start", environment);
    assertThat(output).as("no complaint of the shell").doesNotContain("cairn:");
    return output;
  }

  @Test
  void javaAlwaysRunsInAUtf8Locale() throws Exception {
    assertThat(runIn("LC_ALL", "POSIX")).startsWith("LC_ALL=C.UTF-8\n");
    assertThat(runIn("LANG", "xx_YY.UTF-8"))
        .as("a locale that is not installed")
        .startsWith("LC_ALL=C.UTF-8\n");
    assertThat(runIn("LANG", "C.UTF-8")).startsWith("LC_ALL=\n");
  }

  @Test
  void aBackupGetsTheEnglishWordsForAFullDisk() throws Exception {
    assertThat(run("backup", Map.of("LANGUAGE", "de", "CAIRN_CDS", "off")))
        .endsWith("LANGUAGE=C\n");
  }

  private String runIn(String variable, String locale) throws Exception {
    return run("version", Map.of(variable, locale, "CAIRN_CDS", "off"));
  }
}
