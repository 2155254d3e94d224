package io.cairn.cli;

import io.cairn.rig.LocalNodes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Makes the JVM's class data sharing (CDS) archive, which lets commands and nodes start faster. The
 * launcher runs this class in the background if there is no archive. The process that locks the id
 * file does the work; others exit at once. A killed process leaves at most one folder, which the
 * next process deletes.
 */
public final class ClassDataArchive {

  /**
   * No archive is made if the disk has less free space than this, because a node may soon need the
   * space.
   */
  private static final long MIN_FREE_BYTES = 512L << 20;

  private ClassDataArchive() {}

  /**
   * Makes the archive, unless it exists or another process is making it.
   *
   * @param args the archive's file, and an id that names the JVM and the installation that can use
   *     it. The id is written to a file beside the complete archive. An id without an archive means
   *     that this Java cannot make one.
   */
  public static void main(String[] args) throws IOException {
    Path archive = Path.of(args[0]);
    ByteBuffer id = ByteBuffer.wrap((args[1] + "\n").getBytes(StandardCharsets.UTF_8));
    try (FileChannel idFile =
            FileChannel.open(
                archive.resolveSibling(archive.getFileName() + ".id"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE);
        FileLock lock = idFile.tryLock()) {
      if (lock == null || contains(idFile, id)) {
        return;
      }
      Path training = archive.resolveSibling(archive.getFileName() + ".training");
      LocalNodes.delete(training);
      if (Files.getFileStore(archive.resolveSibling(".")).getUsableSpace() < MIN_FREE_BYTES) {
        return;
      }
      Files.createDirectory(training);
      try {
        // Lets the launcher see that this process is running, so that it starts no second one.
        Files.writeString(training.resolve("pid"), ProcessHandle.current().pid() + "\n");
        ClassDataTraining.run(training);
        Path made = training.resolve("archive");
        boolean canBeMade = dump(made);
        idFile.truncate(0);
        Files.deleteIfExists(archive);
        if (canBeMade) {
          Files.move(made, archive, StandardCopyOption.ATOMIC_MOVE);
        }
        idFile.write(id, 0);
      } finally {
        LocalNodes.delete(training);
      }
    }
  }

  private static boolean contains(FileChannel file, ByteBuffer expected) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(expected.capacity() + 1);
    file.read(content, 0);
    return content.flip().equals(expected);
  }

  /** Returns false if this Java has no class data sharing. */
  private static boolean dump(Path file) {
    try {
      var unused =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "vmCds",
                  new Object[] {new String[] {"dynamic_dump", file.toString()}},
                  new String[] {String[].class.getName()});
    } catch (JMException e) {
      return false;
    }
    return Files.exists(file);
  }
}
