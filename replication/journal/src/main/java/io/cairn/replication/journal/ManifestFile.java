package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the file of a log's {@link Manifest}. {@link #write} replaces it as a whole and
 * returns when it is on disk.
 *
 * <p>The temporary file of the next write is filled with zeros in advance, so that a segment can be
 * sealed even if the disk is full by then.
 *
 * <p>A copy stands in for a damaged manifest. It is never fsynced, so it may be missing or torn.
 * But it is never stale, because it is deleted before the manifest changes.
 */
final class ManifestFile {
  static final String NAME = "manifest";
  static final String COPY = "manifest.copy";
  static final String TEMPORARY = "manifest.tmp";
  private static final Pattern SEGMENT =
      Pattern.compile(SegmentInfo.NAME_PREFIX + "([0-9]{1,18})-");
  private static final int SPARE_BYTES = 64 << 10;

  /** An upper bound on the manifest's growth when one segment is sealed and another is started. */
  private static final int GROWTH_BYTES = 512;

  private ManifestFile() {}

  /** Returns the manifest, or else its copy; null if there is neither. */
  static @Nullable Manifest readOrNull(Path directory) throws IOException {
    try {
      Manifest manifest = decodeOrNull(directory.resolve(NAME));
      return manifest == null ? copyOrNull(directory) : manifest;
    } catch (LogCorruptedException damaged) {
      Manifest copy = copyOrNull(directory);
      if (copy == null) {
        throw damaged;
      }
      return copy;
    }
  }

  static boolean isIntact(Path directory) throws IOException {
    return intactOrNull(directory.resolve(NAME)) != null;
  }

  private static @Nullable Manifest copyOrNull(Path directory) throws IOException {
    Manifest copy = intactOrNull(directory.resolve(COPY));
    if (copy == null) {
      return null;
    }
    // An earlier release adds segments, and leaves the copy as it is.
    for (Path path : DurableFiles.list(directory)) {
      Matcher segment = SEGMENT.matcher(path.toFile().getName());
      if (segment.lookingAt() && Long.parseLong(segment.group(1)) >= copy.nextNumber()) {
        return null;
      }
    }
    return copy;
  }

  private static @Nullable Manifest intactOrNull(Path file) throws IOException {
    try {
      return decodeOrNull(file);
    } catch (LogCorruptedException damaged) {
      return null;
    }
  }

  private static @Nullable Manifest decodeOrNull(Path file) throws IOException {
    if (Files.notExists(file)) {
      return null;
    }
    String cannotBeUsed = "the log's manifest " + file + " cannot be used: ";
    try {
      return Manifest.decode(new String(DurableFiles.readSmall(file), StandardCharsets.ISO_8859_1));
    } catch (FileSystemException | ClosedChannelException notRead) {
      throw notRead;
    } catch (IOException | LogCorruptedException e) {
      throw new LogCorruptedException(cannotBeUsed + e.getMessage(), e);
    } catch (LogFailedException e) {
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
      disk.fsync(channel, temporary, true);
    }
    DurableFiles.delete(directory.resolve(COPY));
    DurableFiles.moveWithoutFsync(temporary, directory.resolve(NAME));
    disk.fsyncDirectory(directory);
    writeQuietly(temporary, ByteBuffer.allocate(Math.max(SPARE_BYTES, 2 * bytes.length)), disk);
    writeQuietly(directory.resolve(COPY), ByteBuffer.wrap(bytes), disk);
  }

  private static void writeQuietly(Path file, ByteBuffer bytes, Disk disk) {
    try (FileChannel channel = open(file)) {
      disk.write(channel, file, bytes, 0);
    } catch (IOException e) {
      // The manifest is already written, and the log works without its spare and its copy.
    }
  }

  private static FileChannel open(Path file) throws IOException {
    return DurableFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }
}
