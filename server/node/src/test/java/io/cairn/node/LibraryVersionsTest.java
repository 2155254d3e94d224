package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.DistributedKVStore;
import io.cairn.replication.core.TestJvm;
import java.io.File;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a program whose class path begins with another jar of a library. */
@Tag("slow")
@Tag("drawn")
class LibraryVersionsTest {
  private static final String RATIS = "org/apache/ratis/server/impl/RaftServerImpl.class";
  private static final String RATIS_POM = "org.apache.ratis/ratis-server";
  private static final String CHRONICLE = "net/openhft/chronicle/queue/ChronicleQueue.class";

  @TempDir Path folder;

  @Test
  void anotherRatisIsRefusedBeforeTheDirectoryIsUsed() throws Exception {
    assertThat(run(RATIS, RATIS_POM, "2.5.1"))
        .containsPattern("has ratis-server 2.5.1, but Cairn supports only \\d+\\.\\d+\\.x: ");
    assertThat(folder.resolve("data/node.properties")).doesNotExist();
  }

  @Test
  void anotherChronicleQueueIsRefused() throws Exception {
    assertThat(run(CHRONICLE, "net.openhft/chronicle-queue", "5.27ea5"))
        .containsPattern("has chronicle-queue 5.27ea5, .* net.openhft:chronicle-queue to \\d+");
  }

  /** The jar with Ratis does not say its version, and the one that does is not in use. */
  @Test
  void aShadedProgramRuns() throws Exception {
    assertThat(run(RATIS, "com.example/program", "1.0")).contains("opened");
  }

  private String run(String classFile, String pom, String version) throws Exception {
    Path jar = folder.resolve("first.jar");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar));
        InputStream real = ClassLoader.getSystemResourceAsStream(classFile)) {
      zip.putNextEntry(new ZipEntry(classFile));
      Objects.requireNonNull(real).transferTo(zip);
      zip.putNextEntry(new ZipEntry("META-INF/maven/" + pom + "/pom.properties"));
      zip.write(("version=" + version).getBytes(StandardCharsets.UTF_8));
    }
    List<String> flags =
        TestJvm.ownFlags("-cp", jar + File.pathSeparator + System.getProperty("java.class.path"));
    String data = folder.resolve("data").toString();
    return TestJvm.run(TestJvm.command(flags, Program.class, data), 120).output();
  }

  /** Opens an embedded store. */
  public static final class Program {
    private Program() {}

    public static void main(String[] args) {
      DistributedKVStore.open(Path.of(args[0])).close();
      System.out.println("opened");
    }
  }
}
