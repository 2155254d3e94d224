package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * The file of the manifest. {@link #write} replaces it as a whole and returns when it is on disk.
 *
 * <p>The temporary file of the next write is filled with zeros in advance, so that a segment can be
 * sealed even if the disk is full by then.
 */
final class ManifestFile {
  static final String NAME = "manifest";
  static final String TEMPORARY = "manifest.tmp";
  private static final int SPARE_BYTES = 64 << 10;

  /** An upper bound on the manifest's growth when one segment is sealed and another is started. */
  private static final int GROWTH_BYTES = 512;

  private ManifestFile() {}

  /** Returns null if there is none. */
  static @Nullable Manifest readOrNull(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (Files.notExists(file)) {
      return null;
    }
    String cannotBeUsed = "the log's manifest " + file + " cannot be used: ";
    try {
      return Manifest.decode(Files.readString(file, StandardCharsets.ISO_8859_1));
    } catch (Manifest.BadManifestException e) {
      throw new LogCorruptedException(cannotBeUsed + e.getMessage(), e);
    } catch (Manifest.UnknownFormatException e) {
      throw new LogFailedException(cannotBeUsed + e.getMessage(), e);
    }
  }

  /**
   * Allocates disk space for the next {@link #write}. Usually the last write has already done so.
   */
  static void reserve(Path directory, Manifest current, Disk disk) throws IOException {
    Path temporary = directory.resolve(TEMPORARY);
    int bytes = current.encode().length() + GROWTH_BYTES;
    try (FileChannel channel = open(temporary)) {
      if (channel.size() < bytes) {
        disk.write(channel, temporary, ByteBuffer.allocate(bytes), 0);
      }
    }
  }

  static void write(Path directory, Manifest manifest, Disk disk) throws IOException {
    Path temporary = directory.resolve(TEMPORARY);
    byte[] bytes = manifest.encode().getBytes(StandardCharsets.ISO_8859_1);
    try (FileChannel channel = open(temporary)) {
      disk.write(channel, temporary, ByteBuffer.wrap(bytes), 0);
      channel.truncate(bytes.length);
      disk.force(channel, temporary, true);
    }
    DurableFiles.moveUnforced(temporary, directory.resolve(NAME));
    disk.forceDirectory(directory);
    fillSpareQuietly(temporary, Math.max(SPARE_BYTES, 2 * bytes.length), disk);
  }

  private static void fillSpareQuietly(Path temporary, int bytes, Disk disk) {
    try (FileChannel channel = open(temporary)) {
      disk.write(channel, temporary, ByteBuffer.allocate(bytes), 0);
    } catch (IOException e) {
      // The manifest is already written. The next write may find space without this reservation.
    }
  }

  private static FileChannel open(Path file) throws IOException {
    return DurableFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }
}
