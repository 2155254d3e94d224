package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.replica.FolderCheck;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notes each shard's committed end offset outside the shard's folder. The note reveals a folder
 * that is missing, was emptied, was restored from an older copy, or belongs to another node, before
 * the node serves less than it has confirmed.
 *
 * <pre>
 *   shards.properties     for each shard, the end offset of the committed operations
 *   shards/N/owner        the store id of the data directory to which the folder belongs
 *   shards/N/damaged      the damage that was found, until a copy replaces log and store
 *   shards/N/scrub        how far the files were checked, and when
 *   shards/N.T.deleted    a folder that is being deleted, because other nodes hold the shard
 * </pre>
 *
 * The note is written about once a minute. It may be behind the folder, but never ahead of it.
 */
public final class ShardFolders {
  private static final Logger LOG = LoggerFactory.getLogger(ShardFolders.class);
  private static final String FILE = "shards.properties";
  private static final String DELETED = ".deleted";
  private static final String OWNER = "owner";
  private static final String DAMAGED = "damaged";
  private static final long DELETED_AT_ONCE = 64 << 20;

  private final Path directory;
  private final String storeId;
  private final Map<Integer, Long> committedEnds = new TreeMap<>();
  private final boolean isNew;

  /** True if the last write of the file has failed, for example on a full disk. */
  private boolean isUnwritten;

  /** Folders that still have files to delete. */
  private final Deque<Path> deleted = new ArrayDeque<>();

  private ShardFolders(Path directory, String storeId, boolean isNew) {
    this.directory = directory;
    this.storeId = storeId;
    this.isNew = isNew;
  }

  static ShardFolders read(Path directory, String storeId) throws IOException {
    Path file = directory.resolve(FILE);
    ShardFolders folders = new ShardFolders(directory, storeId, Files.notExists(file));
    if (folders.isNew) {
      return folders;
    }
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(file)));
    try {
      for (String shard : properties.stringPropertyNames()) {
        folders.committedEnds.put(
            Integer.valueOf(shard), Long.valueOf(properties.getProperty(shard)));
      }
    } catch (NumberFormatException malformed) {
      throw new NodeStartException(
          file + " cannot be read: " + malformed.getMessage() + ". " + Advice.KEEP, malformed);
    }
    folders.findDeleted();
    return folders;
  }

  /** Finds the folders that an earlier process had not finished deleting. */
  private void findDeleted() throws IOException {
    Path all = directory.resolve("shards");
    if (Files.notExists(all)) {
      return;
    }
    try (DirectoryStream<Path> found = Files.newDirectoryStream(all, "*" + DELETED)) {
      for (Path folder : found) {
        deleted.add(folder);
        String name = String.valueOf(folder.getFileName());
        int shard = Integer.parseInt(name.substring(0, name.indexOf('.')));
        if (Files.notExists(folder(shard))) {
          forget(shard);
        }
      }
    }
  }

  /** True if no shard was ever opened here. */
  boolean isNew() {
    return isNew;
  }

  /** The shards in the note, in order. */
  synchronized List<Integer> numbers() {
    return List.copyOf(committedEnds.keySet());
  }

  Path folder(int shard) {
    return directory.resolve("shards").resolve(Integer.toString(shard));
  }

  /** Returns the directory of a shard's log, which need not exist. */
  public Path log(int shard) {
    return folder(shard).resolve("log");
  }

  /**
   * Checks a shard's folder. Call it before anything in the folder is opened.
   *
   * @throws NodeStartException if it is not the folder that this data directory had
   */
  synchronized void check(int shard) throws IOException {
    Path owner = folder(shard).resolve(OWNER);
    String named = Files.exists(owner) ? Files.readString(owner).trim() : null;
    switch (FolderCheck.of(named, storeId, committedEnds.containsKey(shard))) {
      case SAME -> {}
      case NEW -> {
        DurableFiles.createDirectory(folder(shard));
        DurableFiles.write(owner, storeId + "\n");
      }
      case MISSING ->
          throw new NodeStartException(
              "The folder "
                  + folder(shard)
                  + " is missing or empty, and this node has kept data in it: mount its disk, or put"
                  + " the folder back. Nothing was changed.");
      case FOREIGN ->
          throw new NodeStartException(
              "The folder "
                  + folder(shard)
                  + " belongs to another data directory: put back the one that was here. Nothing was"
                  + " changed.");
    }
    if (!committedEnds.containsKey(shard)) {
      note(shard, 0);
    }
  }

  /**
   * @throws NodeStartException when the log in the folder ends before the offset recorded by {@link
   *     #note}
   */
  public synchronized void checkLog(int shard, long logEndOffset) {
    long committedEnd = committedEnds.getOrDefault(shard, 0L);
    if (logEndOffset < committedEnd) {
      throw new NodeStartException(
          "The folder "
              + folder(shard)
              + " is an old copy: its log ends at offset "
              + logEndOffset
              + ", and this node has confirmed operations up to "
              + committedEnd
              + ". Put the newest one back. Nothing was changed.");
    }
  }

  /** Returns the damage that was noted for a shard, or null. */
  public @Nullable String damageOrNull(int shard) throws IOException {
    Path file = folder(shard).resolve(DAMAGED);
    return Files.exists(file)
        ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).trim()
        : null;
  }

  /** Notes a shard's damage for later processes, or with null that it has none. */
  public void noteDamage(int shard, @Nullable String damage) throws IOException {
    Path file = folder(shard).resolve(DAMAGED);
    if (damage != null) {
      DurableFiles.write(file, damage + "\n");
    } else if (DurableFiles.delete(file)) {
      DurableFiles.forceDirectory(folder(shard));
    }
  }

  /** Returns the file for the progress of a shard's scrub, which need not exist. */
  public Path scrub(int shard) {
    return folder(shard).resolve("scrub");
  }

  /** Returns when a shard's folder was made, in milliseconds since 1970. */
  public long createdMillis(int shard) throws IOException {
    return Files.getLastModifiedTime(folder(shard).resolve(OWNER)).toMillis();
  }

  /** Notes that everything below the offset is committed and in the folder. */
  public synchronized void note(int shard, long committedEndOffset) throws IOException {
    Long before = committedEnds.put(shard, committedEndOffset);
    if (isUnwritten || before == null || before != committedEndOffset) {
      write();
    }
  }

  private void write() throws IOException {
    isUnwritten = true;
    StringBuilder text =
        new StringBuilder("# What the folders in shards/ held. Written by Cairn; do not change.\n");
    committedEnds.forEach((each, end) -> text.append(each).append('=').append(end).append('\n'));
    DurableFiles.write(directory.resolve(FILE), text.toString());
    isUnwritten = false;
  }

  private void forget(int shard) throws IOException {
    if (committedEnds.remove(shard) != null) {
      write();
    }
  }

  /**
   * Deletes the folder of a shard that is closed. The folder is renamed at once, and {@link
   * #deleteMore} deletes its files later.
   */
  public synchronized void delete(int shard) throws IOException {
    Path folder = folder(shard);
    Path renamed =
        folder.resolveSibling(
            shard + "." + System.currentTimeMillis() + "-" + deleted.size() + DELETED);
    DurableFiles.moveUnforced(folder, renamed);
    DurableFiles.forceDirectory(folder.resolveSibling(""));
    deleted.add(renamed);
    forget(shard);
  }

  /**
   * Deletes one large file of the deleted folders, or several small ones. Small steps leave the
   * disk time for other work.
   */
  public synchronized void deleteMore() {
    Path folder = deleted.peek();
    if (folder == null) {
      return;
    }
    try (Stream<Path> all = Files.walk(folder)) {
      long bytes = 0;
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        if (bytes >= DELETED_AT_ONCE) {
          return;
        }
        bytes += Files.isDirectory(path) ? 0 : Files.size(path);
        DurableFiles.delete(path);
      }
      deleted.remove();
    } catch (IOException | UncheckedIOException failed) {
      LOG.warn("{} cannot be deleted, and may be deleted by hand: {}", folder, failed.toString());
      deleted.remove();
    }
  }
}
