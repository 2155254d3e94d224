package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests at start that the data directory can be written, fsynced and read back, so that problems
 * show before data is at risk. Also warns about file systems that weaken durability.
 */
public final class SelfTest {
  private static final Logger LOG = LoggerFactory.getLogger(SelfTest.class);
  private static final int PROBE_BYTES = 8192;
  private static final Set<String> COPY_ON_WRITE = Set.of("btrfs", "zfs", "bcachefs");
  private static final Set<String> NETWORK =
      Set.of("nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "fuse.sshfs", "ceph", "glusterfs");
  private static final Set<String> MEMORY = Set.of("tmpfs", "ramfs");

  private SelfTest() {}

  /**
   * @return warnings about the kind of file system, which hold as long as the node runs
   * @throws NodeStartException if data would not be safe here
   */
  public static List<String> run(Path directory) {
    checkWriteFsyncRead(directory, true);
    String system = System.getProperty("os.name");
    if (!system.equals("Linux")) {
      LOG.warn(
          "On {} Cairn is for development only: a power cut may lose confirmed writes.", system);
    }
    List<String> warnings = new ArrayList<>();
    try {
      FileStore fileStore = Files.getFileStore(directory);
      String kind = fileSystemWarning(fileStore.type());
      if (!kind.isEmpty()) {
        warnings.add("The data directory " + directory + " lies on " + kind);
      }
    } catch (IOException failed) {
      throw new NodeStartException(
          "The file system of "
              + directory
              + " cannot be queried: "
              + DataDirectory.describe(failed),
          failed);
    }
    return warnings;
  }

  /**
   * @throws NodeStartException with the cause and the cure, if the disk is full or fails now
   */
  public static void checkWrites(Path directory) {
    checkWriteFsyncRead(directory, false);
  }

  private static void checkWriteFsyncRead(Path directory, boolean triesLinks) {
    Path probe = directory.resolve("self-test.tmp");
    byte[] written = new byte[PROBE_BYTES];
    for (int i = 0; i < written.length; i++) {
      written[i] = (byte) (i * 31 + 7);
    }
    try {
      try (FileChannel channel =
          DurableFiles.open(
              probe,
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.WRITE)) {
        ByteBuffer bytes = ByteBuffer.wrap(written);
        while (bytes.hasRemaining()) {
          channel.write(bytes);
        }
        channel.force(true);
      }
      boolean same = Arrays.equals(written, Files.readAllBytes(probe));
      if (triesLinks) {
        warnWithoutLinks(probe);
      }
      DurableFiles.delete(probe);
      if (!same) {
        throw new NodeStartException(
            "The disk under " + directory + " does not give back what was written to it.");
      }
    } catch (IOException failed) {
      throw new NodeStartException(
          "The data directory "
              + directory
              + " cannot be written, synced and read back: "
              + DataDirectory.describe(failed)
              + "."
              + Advice.after(failed),
          failed);
    }
  }

  private static void warnWithoutLinks(Path file) {
    Path link = file.resolveSibling("self-test.link");
    try {
      DurableFiles.delete(link);
      DurableFiles.link(link, file);
      DurableFiles.delete(link);
    } catch (IOException | UnsupportedOperationException refused) {
      LOG.warn(
          "No hard link can be made in the data directory ({}). So a split copies its shard, which"
              + " takes space, and its writes wait meanwhile.",
          refused.toString());
    }
  }

  static String fileSystemWarning(String type) {
    String name = type.toLowerCase(Locale.ROOT);
    if (COPY_ON_WRITE.contains(name)) {
      return name
          + ", which copies on write: space that the log filled ahead is not reserved there, and a"
          + " full disk can stop the node.";
    }
    if (NETWORK.contains(name)) {
      return name + ", a network file system: a sync may not reach a disk there.";
    }
    if (MEMORY.contains(name)) {
      return name + ", which is memory: a power cut or restart of the machine loses everything.";
    }
    return "";
  }
}
