package io.cairn.node.data;

import io.cairn.api.Printable;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.replica.FolderCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, checks and deletes the folders of a node's shards. A split creates a folder, and a
 * deletion removes it, by one atomic rename.
 *
 * <p>Two checks keep a node from serving less than it has acknowledged. Each folder names its
 * <i>owner</i> by the <i>store id</i>, the random id of the data directory, which reveals a folder
 * from elsewhere. And a <i>list</i> of the shards with their committed end offsets ({@link
 * CommittedEnds}) is kept outside the folders. It reveals a folder that is missing, was emptied, or
 * was restored from an older copy.
 *
 * <pre>
 *   shards/N/owner        the store id of the data directory to which the folder belongs
 *   shards/N/damaged      the damage that was found, until a copy replaces log and store
 *   shards/N/scrub        how far the files were checked, and when
 *   shards/N.new          a folder that a split is filling
 *   shards/N.T.deleted    a folder that is being deleted, because other nodes hold the shard
 *   shards/N.set-aside-K  the files of a {@link DamagedReplica}, until the operator removes them
 * </pre>
 */
public final class ShardFolders {
  private static final Logger LOG = LoggerFactory.getLogger(ShardFolders.class);
  private static final String NEW = ".new";
  private static final String DELETED = ".deleted";
  private static final String OWNER = "owner";
  private static final String DAMAGED = "damaged";

  /** One call of {@link #deleteMore} stops after deleting this many bytes. */
  private static final long DELETED_AT_ONCE = 64 << 20;

  private final Path directory;
  private final String storeId;

  /** The list of shards. Guarded by this. */
  private final CommittedEnds ends;

  /** The shards that have a folder, or should have one. Read without the lock. */
  private final Set<Integer> numbers = new ConcurrentSkipListSet<>();

  /** Deleted shards whose folder could not be renamed yet. */
  private final Set<Integer> awaitingRename = new TreeSet<>();

  /** Folders that still have files to delete. */
  private final Deque<Path> deleted = new ArrayDeque<>();

  /** True if a failure to delete has been logged, so that it is not logged at each attempt. */
  private boolean hasWarned;

  /** Fills the folder of a new shard. */
  public interface Content {
    void writeTo(Path folder) throws IOException;
  }

  /**
   * Finds the shards: those in the list, and those that have an unlisted folder, provided that this
   * data directory owns the folder or the list is lost. The remains of unfinished splits and
   * deletions are queued for {@link #deleteMore}. Changes nothing on the disk.
   */
  ShardFolders(Path directory, String storeId) throws IOException {
    this.directory = directory;
    this.storeId = storeId;
    ends = new CommittedEnds(directory);
    Path all = directory.resolve("shards");
    for (Path folder : Files.notExists(all) ? List.<Path>of() : DurableFiles.list(all)) {
      String name = folder.toFile().getName();
      if (!name.matches("[0-9]{1,9}(\\..*)?")) {
        continue;
      }
      int shard = Integer.parseInt(name.replaceFirst("\\..*", ""));
      if (name.endsWith(DELETED) || name.endsWith(NEW)) {
        deleted.add(folder);
        if (name.endsWith(DELETED) && Files.notExists(folder(shard))) {
          ends.remove(shard); // the node may have stopped after the rename, with the old list
        }
      } else if (folder.equals(folder(shard))
          && !ends.shards().contains(shard)
          && (!ends.wasRead() || isOurs(ownerText(shard)))) {
        numbers.add(shard);
      }
    }
    numbers.addAll(ends.shards());
  }

  /** False if no shard was ever opened here, or the list of shards is lost. */
  boolean hadList() {
    return ends.wasRead();
  }

  /**
   * Declares that a shard must have data here, although the list of shards is lost. If its folder
   * is missing or has neither log nor store, the shard is put on the list, so that {@link #inspect}
   * reports the loss.
   */
  synchronized void expect(int shard) {
    // A folder with data stays off the list. Release 0.1 wrote no owner, and a listed folder
    // without an owner would count as missing.
    if (numbers.add(shard)
        || (Files.notExists(log(shard)) && Files.notExists(folder(shard).resolve("store")))) {
      ends.put(shard, 0);
    }
  }

  /** The shards, in order. */
  List<Integer> numbers() {
    return List.copyOf(numbers);
  }

  Path folder(int shard) {
    return directory.resolve("shards").resolve(Integer.toString(shard));
  }

  /** Returns the directory of a shard's log, which need not exist. */
  public Path log(int shard) {
    return folder(shard).resolve("log");
  }

  /**
   * Checks a shard's folder. For a new shard, creates the folder and adds the shard to the list.
   * Call it before anything in the folder is opened.
   *
   * @throws NodeStartException if it is not the folder that this data directory had
   */
  synchronized void check(int shard) throws IOException {
    finishDeletion(shard);
    if (!inspect(shard, true).equals(storeId)) {
      DurableFiles.createDirectory(folder(shard));
      DurableFiles.write(folder(shard).resolve(OWNER), storeId + "\n");
    }
    if (!ends.shards().contains(shard)) {
      DurableFiles.fsyncDirectory(directory.resolve("shards")); // in case an attempt skipped it
      note(shard, 0);
    }
  }

  /** Returns the owner, or a few words in its place if the file cannot be read. */
  private String ownerText(int shard) throws FileSystemException {
    try {
      return new String(
              DurableFiles.readSmall(folder(shard).resolve(OWNER)), StandardCharsets.ISO_8859_1)
          .trim();
    } catch (NoSuchFileException absent) {
      return "no such file";
    } catch (FileSystemException notOpened) { // says nothing about its content
      throw notOpened;
    } catch (IOException unreadable) {
      return String.valueOf(unreadable.getMessage());
    }
  }

  /**
   * True if the text of an owner file names this data directory. Store ids are random, so a text
   * that matches three quarters of the store id is a damaged copy of it.
   */
  private boolean isOurs(String owner) {
    long same =
        IntStream.range(0, Math.min(owner.length(), storeId.length()))
            .filter(i -> owner.charAt(i) == storeId.charAt(i))
            .count();
    return 4 * same >= 3L * storeId.length();
  }

  /**
   * Throws if the folder belongs to another data directory. No copy may replace such a folder,
   * because it could have the last replica of another cluster. Changes nothing, and returns the
   * {@link #ownerText}.
   *
   * @param refusesMissing true to throw also if the folder of a listed shard is missing or has no
   *     owner, unless it holds a complete snapshot that will replace its data
   */
  synchronized String inspect(int shard, boolean refusesMissing) throws IOException {
    String text = ownerText(shard);
    String owner = isOurs(text) ? storeId : text.matches("[0-9a-f]{32}") ? text : null;
    FolderCheck found = FolderCheck.of(owner, storeId, ends.shards().contains(shard));
    if (found == FolderCheck.FOREIGN) {
      throw new NodeStartException(
          "The folder "
              + folder(shard)
              + " belongs to another data directory: put back the one that was here. Nothing was"
              + " changed.");
    }

    Path folder = folder(shard);
    if (!refusesMissing
        || found != FolderCheck.MISSING
        || Files.exists(folder.resolve("snapshot/complete"))) {
      return text;
    }
    throw Files.exists(log(shard))
        ? damage(
            "The file "
                + folder.resolve(OWNER)
                + " is missing or damaged ("
                + Printable.lines(text.substring(0, Math.min(40, text.length())))
                + ")",
            ". If the folder is this node's, write " + storeId + " into that file.")
        : damage(
            "The folder " + folder + " is missing or empty, and this node has kept data in it",
            ": mount its disk, or put the folder back.");
  }

  /**
   * Returns the failure for a damaged folder. It has a corrupted log as its cause, to which a node
   * of a cluster responds by copying the shard from its leader. Only a standalone node stops.
   */
  private static NodeStartException damage(String finding, String cure) {
    return new NodeStartException(
        finding + cure + " Nothing was changed.", new ReplicaLog.LogCorruptedException(finding));
  }

  /**
   * @throws NodeStartException when the log in the folder ends before the offset recorded by {@link
   *     #note}
   */
  public synchronized void checkLog(int shard, long logEndOffset) {
    if (logEndOffset < ends.of(shard)) {
      throw damage(
          "The folder "
              + folder(shard)
              + " is an old copy, or has lost files: its log ends at offset "
              + logEndOffset
              + ", and this node has confirmed operations up to "
              + ends.of(shard),
          ". Put the newest one back.");
    }
  }

  /**
   * Makes the folder of a shard that has never run here. It appears with all its content or not at
   * all, and replaces the folder of an earlier attempt.
   */
  public void create(int shard, Content content) throws IOException {
    Path draft = folder(shard).resolveSibling(shard + NEW);
    synchronized (this) {
      inspect(shard, false);
      deleted.remove(draft);
      awaitingRename.add(shard);
      finishDeletion(shard);
    }
    DurableFiles.delete(draft);
    try {
      DurableFiles.createDirectory(draft);
      content.writeTo(draft);
      DurableFiles.write(draft.resolve(OWNER), storeId + "\n");
      DurableFiles.move(draft, folder(shard));
    } finally {
      // The draft of a split has hard links, which would keep the old shard's files on the disk.
      DurableFiles.delete(draft);
    }
  }

  /** Returns the damage that was noted for a shard, or null. */
  public @Nullable String damageOrNull(int shard) throws IOException {
    Path file = folder(shard).resolve(DAMAGED);
    return Files.exists(file)
        ? new String(DurableFiles.readSmall(file), StandardCharsets.UTF_8).trim()
        : null;
  }

  /** Notes a shard's damage for later processes, or with null that it has none. */
  public void noteDamage(int shard, @Nullable String damage) throws IOException {
    Path file = folder(shard).resolve(DAMAGED);
    if (Files.notExists(folder(shard))) {
      return; // a later process notices that by itself
    }
    if (damage != null) {
      DurableFiles.write(file, damage + "\n");
    } else if (DurableFiles.delete(file)) {
      DurableFiles.fsyncDirectory(folder(shard));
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

  /** Returns the offset of the last {@link #note}; 0 if it is unknown. */
  synchronized long noted(int shard) {
    return ends.of(shard);
  }

  /** Notes that everything below the offset is committed and in the folder. */
  public synchronized void note(int shard, long committedEndOffset) throws IOException {
    numbers.add(shard);
    ends.put(shard, committedEndOffset);
    ends.write();
  }

  /**
   * Deletes the folder of a shard that is closed. The folder is renamed at once, and {@link
   * #deleteMore} deletes its files later.
   */
  public synchronized void delete(int shard) {
    awaitingRename.add(shard);
    try {
      finishDeletion(shard);
    } catch (IOException failed) {
      LOG.warn("The folder of shard {} is deleted later: {}", shard, failed.toString());
    }
  }

  /**
   * If the shard's folder is to be deleted, renames it for {@link #deleteMore}, and then takes the
   * shard off the list.
   */
  private void finishDeletion(int shard) throws IOException {
    if (!awaitingRename.contains(shard)) {
      return;
    }
    Path folder = folder(shard);
    if (Files.exists(folder)) {
      Path renamed =
          folder.resolveSibling(
              shard + "." + System.currentTimeMillis() + "-" + deleted.size() + DELETED);
      DurableFiles.moveWithoutFsync(folder, renamed);
      deleted.add(renamed);
    }
    if (!deleted.isEmpty()) {
      DurableFiles.fsyncDirectory(folder.resolveSibling(""));
    }
    numbers.remove(shard);
    ends.remove(shard);
    ends.write();
    awaitingRename.remove(shard);
  }

  /**
   * Deletes one large file of the deleted folders, or several small ones. Small steps leave the
   * disk time for other work. Returns true if more is left.
   */
  public synchronized boolean deleteMore() {
    Path folder = deleted.poll();
    try {
      if (folder != null) {
        deleted.add(
            folder); // moved to the end, so that a folder that cannot be deleted delays no other
        if (deleteSomeIn(folder)) {
          // While the saved list names the shard, only this folder shows that the shard was
          // deleted on purpose. So the list is written before the folder disappears.
          ends.write();
          DurableFiles.delete(folder);
          deleted.remove(folder);
        }
      }
      for (int shard : List.copyOf(awaitingRename)) {
        finishDeletion(shard);
      }
      hasWarned &= !deleted.isEmpty();
    } catch (IOException | UncheckedIOException failed) {
      if (!hasWarned) {
        LOG.warn("The files of a deleted shard cannot be removed now: {}", failed.toString());
      }
      hasWarned = true;
    }
    return !deleted.isEmpty() || !awaitingRename.isEmpty();
  }

  /** Returns true if the folder is empty now. */
  private static boolean deleteSomeIn(Path folder) throws IOException {
    if (Files.notExists(folder)) {
      return true;
    }
    try (Stream<Path> all = Files.walk(folder)) {
      long bytes = 0;
      for (Path path : all.skip(1).sorted(Comparator.reverseOrder()).toList()) {
        if (bytes >= DELETED_AT_ONCE) {
          return false;
        }
        bytes += path.toFile().length();
        DurableFiles.delete(path);
      }
      return true;
    }
  }
}
