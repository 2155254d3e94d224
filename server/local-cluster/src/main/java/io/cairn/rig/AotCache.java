package io.cairn.rig;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * An AOT cache: an archive of verified, linked and profiled classes, from which a JVM starts
 * faster.
 *
 * <p>The file {@code ARCHIVE.id} has two lines: the id and the cache's size, or 0 if it could not
 * be made. A JVM may crash on a shortened cache, and some run the old code of a stale one, so both
 * are checked before each use. {@code bin/cairn} reads the same file.
 *
 * @param id one line that changes with the JVM and with each jar
 */
public record AotCache(Path archive, String id) {
  /** No cache is made with less free space, because a node may soon need it. */
  private static final long MIN_FREE_BYTES = 1L << 30;

  private static final Duration TRAINING_LIMIT = Duration.ofMinutes(15);
  private static final Duration RETRY_AFTER = Duration.ofDays(1);

  /** Returns the JVM options that use the cache; none unless it is whole and has this id. */
  public List<String> options() {
    try {
      return isWhole(Files.readString(beside(".id")))
          ? List.of(
              "-XX:AOTCache=" + archive,
              "-XX:+VerifySharedSpaces",
              "-Xlog:disable") // a refusal would go to stdout
          : List.of();
    } catch (IOException missing) {
      return List.of();
    }
  }

  private boolean isWhole(String idFileText) {
    long bytes = archive.toFile().length();
    return bytes > 0 && idFileText.equals(idFileTextFor(bytes));
  }

  private String idFileTextFor(long bytes) {
    return id + "\n" + bytes + "\n";
  }

  /**
   * Makes the cache, unless it exists, another process is making it, or that has failed lately. A
   * killed process leaves at most one folder, which the next one deletes.
   *
   * @param training JVM options and a main class that uses the classes. It gets an empty folder.
   * @return true if this call has made the cache
   */
  public boolean maybeMake(List<String> training) throws IOException {
    try (FileChannel idFile = FileChannel.open(beside(".id"), CREATE, READ, WRITE);
        FileLock lock = idFile.tryLock()) {
      if (lock == null || !isDue(idFile)) {
        return false;
      }
      Path folder = beside(".training");
      LocalNodes.delete(folder);
      if (Files.getFileStore(beside(".id")).getUsableSpace() < MIN_FREE_BYTES) {
        return false;
      }
      Files.createDirectories(folder);
      try {
        // Lets the launcher see that this process is running, so that it starts no second one.
        Files.writeString(folder.resolve("pid"), ProcessHandle.current().pid() + "\n");
        idFile.truncate(0);
        Files.deleteIfExists(archive);
        // The training of a killed process may still run, so each has a folder of its own.
        long bytes = train(training, Files.createTempDirectory(folder, "run"));
        idFile.write(UTF_8.encode(idFileTextFor(bytes)), 0);
        return bytes > 0;
      } finally {
        LocalNodes.delete(folder);
      }
    }
  }

  /** Writes {@code ARCHIVE.sum}, by which {@code bin/cairn} finds damage faster than the JVM. */
  public void writeChecksum() throws IOException, InterruptedException {
    new ProcessBuilder("cksum")
        .redirectInput(archive.toFile())
        .redirectOutput(beside(".sum").toFile())
        .start()
        .waitFor();
  }

  private boolean isDue(FileChannel idFile) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(idFileTextFor(Long.MAX_VALUE).getBytes(UTF_8).length);
    idFile.read(content, 0);
    String idFileText = UTF_8.decode(content.flip()).toString();
    long ageMillis = System.currentTimeMillis() - beside(".id").toFile().lastModified();
    return idFileText.equals(idFileTextFor(0))
        ? ageMillis >= RETRY_AFTER.toMillis()
        : !isWhole(idFileText);
  }

  /** Returns the size of the new cache, or 0 if there is none. */
  private long train(List<String> training, Path folder) throws IOException {
    Path made = folder.resolve("archive");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-XX:AOTCacheOutput=archive",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-AOTAdapterCaching")); // machine code, which another processor may not run
    command.add("-Djava.io.tmpdir=" + folder);
    command.addAll(training);
    command.add(folder.toString());
    Process process =
        Program.withoutInheritedOptions(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      if (!process.waitFor(TRAINING_LIMIT.toSeconds(), TimeUnit.SECONDS)
          || process.exitValue() != 0
          || !made.toFile().setWritable(true)) {
        return 0;
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("the training was interrupted", interrupted);
    } finally {
      process.destroyForcibly();
    }
    try (FileChannel file = FileChannel.open(made, WRITE)) {
      file.force(true);
    }
    return Files.size(Files.move(made, archive, StandardCopyOption.ATOMIC_MOVE));
  }

  private Path beside(String ending) {
    return archive.toAbsolutePath().resolveSibling(archive.getFileName() + ending);
  }
}
