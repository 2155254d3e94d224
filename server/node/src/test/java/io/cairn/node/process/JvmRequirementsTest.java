package io.cairn.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.DistributedKVStore;
import io.cairn.client.tls.FileCredentials;
import io.cairn.node.CairnMember;
import io.cairn.replication.core.TestJvm;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An embedded store and a client in a JVM that has no flags, or lacks what they need. */
class JvmRequirementsTest {

  @TempDir Path folder;

  @Test
  void missingModulesAreNamed() throws Exception {
    assertThat(openWith("--limit-modules=java.se")).contains(JvmRequirements.ADD_MODULES);
    assertThat(Libraries.explain(new NoClassDefFoundError("java/sql/Time")))
        .hasMessageContaining(JvmRequirements.ADD_MODULES);
  }

  @Test
  void deniedMemoryAccessIsNamed() throws Exception {
    assertThat(openWith("--sun-misc-unsafe-memory-access=deny"))
        .contains("start java with --sun-misc-unsafe-memory-access=allow");
  }

  @Test
  void deniedNativeAccessIsRespectedAndNamed() throws Exception {
    assertThat(openWith("--illegal-native-access=deny"))
        .contains("start java with --enable-native-access=ALL-UNNAMED");
  }

  @Test
  void theJvmWarnsOnlyOfChroniclesUseOfUnsafe() throws Exception {
    assertThat(openWith("-Dno.flags").lines().filter(line -> line.startsWith("WARNING")))
        .hasSize(4)
        .anyMatch(line -> line.contains("sun.misc.Unsafe"))
        .noneMatch(line -> line.contains("io.cairn"));
  }

  @Test
  void theFlagOfTheReadmeEndsThatWarning() throws Exception {
    assertThat(openWith("--sun-misc-unsafe-memory-access=allow"))
        .doesNotContain("WARNING", "Exception");
  }

  @ParameterizedTest
  @ValueSource(strings = {"plaintext", "tls"})
  void aClientIsSilent(String first) throws Exception {
    try (CairnMember node = CairnMember.builder().dataDir(folder).listen("127.0.0.1:0").start()) {
      String address = "127.0.0.1:" + node.port();

      TestJvm.Ended client =
          TestJvm.run(TestJvm.command(List.of(), Client.class, address, first), 120);

      assertThat(client).isEqualTo(new TestJvm.Ended(0, ""));
    }
  }

  private String openWith(String flag) throws Exception {
    String data = folder.resolve("data").toString();
    return TestJvm.run(TestJvm.command(List.of(flag), Program.class, data), 120).output();
  }

  /** Writes a key. It may first prepare TLS, which has a native library of its own. */
  public static final class Client {
    private Client() {}

    public static void main(String[] args) {
      if (args[1].equals("tls")) {
        FileCredentials.tls(null, null, null);
      }
      try (DistributedKVStore store = DistributedKVStore.connect(args[0])) {
        store.put("key", "value");
      }
    }
  }

  /** Opens a store. */
  public static final class Program {
    private Program() {}

    public static void main(String[] args) {
      DistributedKVStore.open(Path.of(args[0])).close();
    }
  }
}
