package io.cairn.testdefaults;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Gives tests without a tag their {@code @TempDir} in memory, where the machine offers that. They
 * would spend much of their time waiting for fsyncs, whose effect only a power cut shows. Tagged
 * tests use the disk, and so does {@code @TempDir(factory = TempDirFactory.Standard.class)}.
 */
public final class MemoryFolders implements TempDirFactory {
  private static final Path MEMORY = Path.of("/dev/shm");
  private static final long NEEDED_BYTES = 4L << 30;
  private static final boolean MEMORY_IS_USABLE = memoryIsUsable();

  /** Creates a folder for a property, which cannot have a {@code @TempDir}. */
  public static Path create(String prefix) throws IOException {
    return MEMORY_IS_USABLE
        ? Files.createTempDirectory(MEMORY, prefix)
        : Files.createTempDirectory(prefix);
  }

  @Override
  public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test)
      throws IOException {
    return test.getTags().isEmpty() ? create("junit") : Files.createTempDirectory("junit");
  }

  /** In a container it is usually small, and forbids the scripts and libraries that tests run. */
  private static boolean memoryIsUsable() {
    if (MEMORY.toFile().getUsableSpace() < NEEDED_BYTES) {
      return false;
    }
    try {
      Path program = Files.createTempFile(MEMORY, "junit", "");
      Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
      boolean mayRun = Files.isExecutable(program);
      Files.delete(program);
      return mayRun;
    } catch (IOException readOnly) {
      return false;
    }
  }
}
