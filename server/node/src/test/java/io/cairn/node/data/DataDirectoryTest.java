package io.cairn.node.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.files.CheckedText;
import io.cairn.files.DurableFiles;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.replication.core.TestJvm;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class DataDirectoryTest {
  @TempDir Path temporary;

  private DataDirectory open(String... settings) {
    Map<String, String> flags = new HashMap<>(Map.of("data-dir", temporary + "/data"));
    for (int i = 0; i < settings.length; i += 2) {
      flags.put(settings[i], settings[i + 1]);
    }
    NodeConfig config = NodeConfigLoader.load(flags, Map.of(), null).config();
    DataDirectory directory = DataDirectory.open(config);
    directory.noteStart();
    return directory;
  }

  private Path identityFile() {
    return temporary.resolve("data/node.properties");
  }

  @Test
  void identityIsKept() {
    NodeIdentity created;
    try (DataDirectory directory = open("split-keys", "b,c,d", "node-id", "7")) {
      created = directory.identity();
      assertThat(directory.shardNumbers()).containsExactly(0, 1, 2, 3);
      assertThat(created.nodeId()).isEqualTo(7);
      assertThat(created.clusterId()).matches("[0-9a-f]{32}");
      assertThat(directory.log(3)).isDirectory();
      assertThat(directory.store(3)).isDirectory();
    }
    try (DataDirectory directory = open()) {
      assertThat(directory.identity()).isEqualTo(created);
    }
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void otherUsersCannotEnterANewDirectoryAnOldOneOrOneThatItLinksTo() throws IOException {
    Path data = temporary.resolve("data");
    open().close();
    assertThat(mode(data)).isEqualTo("rwx------");

    Path otherDisk = Files.createDirectory(temporary.resolve("journal"));
    Files.createSymbolicLink(data.resolve("journal"), otherDisk);
    for (Path old : List.of(data, otherDisk)) {
      Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    open().close();
    assertThat(List.of(mode(data), mode(otherDisk))).containsOnly("rwx------");
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void aLinkThatIsNotTheNodesKeepsItsMode() throws IOException {
    open().close();
    Path shared = Files.createDirectory(temporary.resolve("shared"));
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    Files.createSymbolicLink(temporary.resolve("data/exports"), shared);

    open().close();
    assertThat(mode(shared)).isEqualTo("rwxrwxrwx");
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void inAVolumeOfAnotherUserTheFoldersWithDataAreClosed() throws IOException {
    Path data = temporary.resolve("data");
    Path shards = Files.createDirectories(data.resolve("shards"));
    for (Path old : List.of(data, shards)) {
      Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("rwxrwxr-x"));
    }
    PrivateData.Chmod refuses =
        path -> {
          throw new IOException("not the owner");
        };
    assertThatThrownBy(() -> PrivateData.close(data, refuses))
        .hasMessageContaining("Other users can read " + shards);

    PrivateData.close(
        data,
        path ->
            (path.equals(data) ? refuses : (PrivateData.Chmod) DurableFiles::makePrivate)
                .makePrivate(path));
    DurableFiles.createDirectory(data.resolve("journal"));
    DurableFiles.write(data.resolve("metadata"), "boundaries");
    assertThat(List.of(mode(shards), mode(data.resolve("journal")), mode(data.resolve("metadata"))))
        .containsExactly("rwx------", "rwx------", "rw-------");
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void aDirectoryThatIsNotANodesKeepsItsMode() throws IOException {
    Path home = Files.createDirectories(temporary.resolve("data/letters")).resolveSibling("");
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    assertThatThrownBy(this::open).hasMessageContaining("not a Cairn data directory");
    assertThat(mode(home)).isEqualTo("rwxr-xr-x");
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void aSmallFileThatHasBecomeHugeIsDamagedAndNotRead() throws IOException {
    open().close();
    for (String name : List.of("node.properties", "node.properties.copy")) {
      try (RandomAccessFile file = new RandomAccessFile(temporary + "/data/" + name, "rw")) {
        file.setLength(300 << 20);
      }
    }
    assertThatThrownBy(this::open).hasMessageContaining("larger than the limit of 16 MiB");
  }

  @Test
  void whatWasFixedAtItsCreationCannotBeChanged() {
    open("split-keys", "b,c,d", "node-id", "7").close();
    assertThatThrownBy(() -> open("node-id", "8"))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("belongs to node 7")
        .hasMessageContaining("node-id 8");
    open("split-keys", "b,c,d", "node-id", "7").close();
  }

  @Test
  void aDirectoryInsideAnotherCausesAWarningAtEachStart() {
    ListAppender<ILoggingEvent> events = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(DataDirectory.class.getPackageName());
    events.start();
    logger.addAppender(events);
    try {
      open().close();
      open("data-dir", temporary + "/data/inner/data").close();
      open("data-dir", temporary + "/data/inner/data").close();
    } finally {
      logger.detachAppender(events);
    }

    assertThat(events.list)
        .map(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains(temporary.getFileName().toString()))
        .hasSize(2)
        .allMatch(line -> line.contains("inside another") && line.endsWith("data"));
  }

  @Test
  void aDirectoryAboveAnotherIsRefusedWithItsPath() {
    open().close();

    assertThatThrownBy(() -> open("data-dir", temporary.toString()))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("you may mean --data-dir " + temporary.resolve("data"));
  }

  @Test
  void otherPeoplesDirectoryIsRefused() throws IOException {
    Files.createDirectories(temporary.resolve("data"));
    Files.writeString(temporary.resolve("data/letter.txt"), "dear");
    assertThatThrownBy(this::open)
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("not empty")
        .hasMessageContaining("letter.txt");
    assertThat(temporary.resolve("data/letter.txt")).hasContent("dear");
  }

  @Test
  void aDirectoryOfANewerFeatureLevelIsRefused() throws IOException {
    open().close();
    String text = CheckedText.read(identityFile());
    CheckedText.write(identityFile(), text.replace("format-version=1", "format-version=99"));
    assertThatThrownBy(this::open)
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("was used at feature level 99, and Cairn ")
        .hasMessageContaining(" knows levels 1 to 4: start a newer version.");
  }

  /** Otherwise the metadata's log would name a start that the directory does not know. */
  @Test
  void theStartsThatTheFirstReleaseCountedStayKnown() throws IOException {
    open().close();
    Files.delete(temporary.resolve("data/starts"));
    Files.delete(temporary.resolve("data/starts.copy"));
    Files.writeString(temporary.resolve("data/incarnation"), "3\n");
    for (int start = 0; start < 2; start++) {
      try (DataDirectory directory = open()) {
        assertThat(directory.earlierStarts()).contains(1L, 2L, 3L).hasSize(3 + start);
      }
    }
  }

  @Test
  void damagedIdentityIsRefused() throws IOException {
    open().close();
    Files.writeString(identityFile(), "format-version=1\nshards=many\n");
    assertThatThrownBy(this::open)
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("cannot be read")
        .hasMessageContaining("cluster-id");
  }

  @Test
  void onlyOneHolderAtATime() {
    try (DataDirectory held = open()) {
      assertThatThrownBy(this::open)
          .isInstanceOf(NodeStartException.class)
          .hasMessageContaining(held.path().toString())
          .hasMessageContaining("process " + ProcessHandle.current().pid());
    }
    open().close();
  }

  /** The system releases the lock when the process closes any descriptor of the file. */
  @Test
  void aSecondOpenHereDoesNotReleaseTheLock() throws Exception {
    try (DataDirectory held = open()) {
      Path other = temporary.resolve("other-name");
      Files.createSymbolicLink(other, held.path());
      assertThatThrownBy(() -> open("data-dir", other.toString()))
          .isInstanceOf(NodeStartException.class)
          .hasMessageContaining("in use");
      assertThat(exitCodeOfAnotherProcess()).isEqualTo(Opener.REFUSED);
    }
    assertThat(exitCodeOfAnotherProcess()).isZero();
  }

  /**
   * Another class loader may belong to another program in the same application server, or to the
   * same program after a restart.
   */
  @Test
  void norDoesASecondOpenByAnotherClassLoader() throws Exception {
    try (DataDirectory held = open();
        URLClassLoader other = anotherClassLoader()) {
      Method opener =
          other.loadClass(Opener.class.getName()).getDeclaredMethod("open", String.class);
      opener.setAccessible(true);
      assertThatThrownBy(() -> opener.invoke(null, held.path().toString()))
          .cause()
          .hasMessageContaining("in use");
      assertThat(exitCodeOfAnotherProcess()).isEqualTo(Opener.REFUSED);
    }
  }

  private static URLClassLoader anotherClassLoader() throws IOException {
    List<URL> urls = new ArrayList<>();
    for (String path : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      urls.add(Path.of(path).toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  private int exitCodeOfAnotherProcess() throws Exception {
    String data = temporary.resolve("data").toString();
    return TestJvm.run(TestJvm.command(List.of(), Opener.class, data), 60).exitCode();
  }

  /** Opens a data directory in its own process. */
  static final class Opener {
    static final int REFUSED = 3;

    private Opener() {}

    static void open(String directory) {
      Map<String, String> flags = Map.of("data-dir", directory);
      DataDirectory.open(NodeConfigLoader.load(flags, Map.of(), null).config()).close();
    }

    public static void main(String[] arguments) {
      try {
        open(arguments[0]);
      } catch (NodeStartException refused) {
        System.exit(REFUSED);
      }
    }
  }

  @Test
  void aDirectoryIsCreatedWithAllAboveIt() {
    open("data-dir", temporary.resolve("a/b/c").toString()).close();
    assertThat(temporary.resolve("a/b/c/node.properties")).exists();
  }

  @Test
  void aFileInItsPlaceIsRefused() throws IOException {
    Files.writeString(temporary.resolve("data"), "a file");
    assertThatThrownBy(this::open)
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining(temporary.resolve("data").toString());
  }

  @Test
  void selfTestLeavesNothingBehindAndKnowsFileSystems() throws IOException {
    Path directory = Files.createDirectories(temporary.resolve("probe"));
    assertThat(SelfTest.run(directory)).allMatch(warning -> warning.contains(" lies on "));
    assertThat(directory).isEmptyDirectory();
    assertThat(SelfTest.fileSystemWarning("btrfs")).contains("copies on write");
    assertThat(SelfTest.fileSystemWarning("nfs4")).contains("network");
    assertThat(SelfTest.fileSystemWarning("tmpfs")).contains("memory");
    assertThat(SelfTest.fileSystemWarning("ext4")).isEmpty();
  }

  @Test
  void selfTestSaysWhatIsWrong() {
    assertThatThrownBy(() -> SelfTest.run(temporary.resolve("absent")))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("cannot be written, synced and read back")
        .hasMessageContaining("absent");
  }
}
