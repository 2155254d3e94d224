package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * The Raft snapshot files of a member of the metadata quorum, which are checked and repaired before
 * Ratis starts. Each snapshot contains its own checksum. Ratis also needs a separate digest file
 * with each snapshot's MD5, and ignores all snapshots if one digest file is damaged.
 */
final class SnapshotFiles {
  private static final String FOLDER = "sm";

  private final Path folder;
  private final List<Path> unusable = new ArrayList<>();
  private final List<Path> withoutDigest = new ArrayList<>();
  private @Nullable Path newest;

  SnapshotFiles(Path group, DamageReport findings) throws IOException {
    folder = group.resolve(FOLDER);
    for (Path each : findings.list(group)) {
      // Ratis gives the folder such a name while it installs the leader's snapshot.
      boolean isRenamed = each.toFile().getName().startsWith(FOLDER + ".tmp");
      if (isRenamed || each.equals(folder)) {
        for (Path file : findings.list(each)) {
          if (SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(file.toFile().getName()).matches()) {
            check(file, findings);
          }
        }
      }
      if (isRenamed) {
        unusable.add(each);
      }
    }
  }

  private void check(Path file, DamageReport findings) throws IOException {
    byte[] bytes = findings.readOrNull(file);
    if (bytes == null || !MetadataFile.isIntact(bytes)) {
      findings.add(file, "is damaged");
      unusable.add(file);
      return;
    }
    if (endOf(file).getIndex() > end().getIndex()) {
      newest = file;
    }
    if (!Arrays.equals(findings.readOrNull(digestFile(file)), digestLine(file, bytes))) {
      findings.add(digestFile(file), "is missing or damaged");
      withoutDigest.add(file);
    }
  }

  /** Returns the newest intact snapshot. */
  @Nullable Path newestOrNull() {
    return newest;
  }

  /** Returns the last entry that an intact snapshot covers; its index is -1 if there is none. */
  TermIndex end() {
    return newest == null ? TermIndex.valueOf(0, -1) : endOf(newest);
  }

  private static TermIndex endOf(Path file) {
    return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(file.toFile());
  }

  /**
   * Makes sure that Ratis finds the newest intact snapshot on disk.
   *
   * @return the files and folders that must be removed before Ratis starts
   */
  List<Path> prepare() throws IOException {
    DurableFiles.createDirectory(folder);
    for (Path file : withoutDigest) {
      write(file, Files.readAllBytes(file));
    }
    if (newest != null) {
      Path wanted = folder.resolve(newest.getFileName());
      if (!wanted.equals(newest)) {
        write(wanted, Files.readAllBytes(newest));
        unusable.remove(wanted);
      }
      MetadataFile.fsync(wanted);
    }
    return unusable;
  }

  /** Writes the digest first, so that no snapshot is ever without one. */
  static MD5Hash write(Path file, byte[] bytes) throws IOException {
    DurableFiles.createDirectory(file.resolveSibling(""));
    DurableFiles.writeWithoutDirectoryFsync(
        digestFile(file), ByteBuffer.wrap(digestLine(file, bytes)));
    DurableFiles.write(file, ByteBuffer.wrap(bytes));
    return digest(bytes);
  }

  private static Path digestFile(Path file) {
    return MD5FileUtil.getDigestFileForFile(file.toFile()).toPath();
  }

  private static byte[] digestLine(Path file, byte[] bytes) {
    return (digest(bytes) + " *" + file.getFileName() + "\n").getBytes(StandardCharsets.UTF_8);
  }

  private static MD5Hash digest(byte[] bytes) {
    return MD5Hash.newInstance(MD5FileUtil.newMD5().digest(bytes));
  }
}
