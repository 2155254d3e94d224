package io.cairn.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.DistributedKVStore;
import io.cairn.replication.core.TestJvm;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.io.TempDir;

/** An embedded store in a JVM that lacks what it needs. */
class JvmRequirementsTest {

  @TempDir Path folder;

  @Test
  void missingModulesAreNamed() throws Exception {
    assertThat(openWith("--limit-modules=java.se")).contains(JvmRequirements.ADD_MODULES);
    assertThat(Libraries.explain(new NoClassDefFoundError("java/sql/Time")))
        .hasMessageContaining(JvmRequirements.ADD_MODULES);
  }

  @Test
  @EnabledForJreRange(minVersion = 23)
  void deniedMemoryAccessIsNamed() throws Exception {
    assertThat(openWith("--sun-misc-unsafe-memory-access=deny"))
        .contains("start java with --sun-misc-unsafe-memory-access=allow");
  }

  private String openWith(String flag) throws Exception {
    String data = folder.resolve("data").toString();
    return TestJvm.run(TestJvm.command(List.of(flag), Program.class, data), 120).output();
  }

  /** Opens a store. */
  public static final class Program {
    private Program() {}

    public static void main(String[] args) {
      DistributedKVStore.open(Path.of(args[0])).close();
    }
  }
}
