package io.cairn.node.snapshot;

import io.cairn.files.CheckedText;
import io.cairn.files.DurableFiles;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.shard.Shard.Copy;
import io.cairn.peer.v1.ReceivedFile;
import io.cairn.peer.v1.SnapshotChunk;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.storage.StoreException;
import io.cairn.storage.engine.StoreVerifier;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A copy of another node's store that is being received into a shard's directory:
 *
 * <pre>
 *   snapshot/store      the files
 *   snapshot/source     the node that has sent them
 *   snapshot/complete   the position at which the log continues, and the copy's history; written
 *                       when all files are on disk
 * </pre>
 *
 * An instance writes and verifies the files as they arrive, for a {@code SnapshotTransfer}. If the
 * transfer is interrupted, the next one reuses the files that both copies have in common, also
 * after a restart. When the shard is next opened, even after a crash, {@link #install} replaces its
 * log and store by a complete copy.
 *
 * <p>A copy's <i>position</i> is the offset up to which it has applied the log, with the epoch and
 * the CRC of the record that ends there. The shard's new, empty log continues from that position.
 * The copy's <i>history</i> is the end offset of each epoch that it contains, which shows whether
 * it has all the writes of the replica that it replaces.
 */
public final class ReceivedSnapshot implements AutoCloseable {

  /** Opens a copy, and returns its applied offset; see {@link StoreVerifier#verifyOpens}. */
  public interface Check {
    long verify(Path store) throws IOException;
  }

  private static final String COMPLETE = "complete";
  private static final String SOURCE = "source";

  private final Path directory;
  private final Check check;

  /** The files of which the current copy has sent a chunk. */
  private final Set<String> files = new HashSet<>();

  /** The files on disk that a later copy may reuse, by name. */
  private final Map<String, Content> contents = new TreeMap<>();

  /** The length and checksum of a received file, and whether its blocks were verified. */
  private static final class Content {
    final CRC32C crc = new CRC32C();
    long bytes;
    boolean isVerified;
  }

  /** The source's id of the current copy; null until its header has arrived. */
  private @Nullable String id;

  private @Nullable Copy position;

  /** The name of the file that is being written through {@link #open}. */
  private @Nullable String openName;

  private @Nullable FileChannel open;

  /** The lines that {@link #describe} adds to the file {@code complete}. */
  private String description = "";

  /** Takes over the files that an earlier copy left in the directory. Needs no free space. */
  public ReceivedSnapshot(Path directory, Check check) throws IOException {
    this.check = check;
    this.directory = directory;
    markIncomplete();
  }

  private void markIncomplete() throws IOException {
    if (DurableFiles.delete(directory.resolve(COMPLETE))) {
      DurableFiles.fsyncDirectory(directory);
    }
  }

  /** True if the directory has the remains of a copy that was not completed. */
  static boolean isPartial(Path directory) {
    return Files.exists(directory) && Files.notExists(directory.resolve(COMPLETE));
  }

  /** Begins a new copy, and deletes all received files except those that it reuses. */
  private void startOver(Collection<String> reused) throws IOException {
    close();
    markIncomplete(); // an attempt to complete it may have failed late
    id = null;
    files.clear();
    openName = null;
    contents.keySet().retainAll(reused);
    if (contents.isEmpty()) {
      DurableFiles.delete(directory);
      DurableFiles.createDirectory(directory.resolve("store"));
      return;
    }
    for (Map.Entry<String, Path> file : filesOnDisk().entrySet()) {
      if (!contents.containsKey(file.getKey())) {
        DurableFiles.delete(file.getValue());
      }
    }
  }

  private Map<String, Path> filesOnDisk() throws IOException {
    Path store = directory.resolve("store");
    try (Stream<Path> all = Files.walk(store)) {
      return all.filter(Files::isRegularFile)
          .collect(Collectors.toMap(file -> store.relativize(file).toString(), file -> file));
    } catch (UncheckedIOException failed) {
      throw new IOException(failed);
    }
  }

  /**
   * Writes the next part that has arrived. The last one completes the copy.
   *
   * @throws IOException if it is damaged, does not continue the copy, or cannot be written
   */
  void write(SnapshotPart part) throws IOException {
    SnapshotHeader header = part.getHeader();
    SnapshotChunk chunk = part.getChunk();
    switch (part.getPartCase()) {
      case HEADER ->
          begin(
              header.getSnapshotId(),
              new Copy(
                  header.getAppliedOffset(), header.getPreviousCrc(), header.getPreviousEpoch()),
              header.getReusedFilesList());
      case CHUNK ->
          write(
              chunk.getFile(),
              chunk.getFileOffset(),
              chunk.getData().asReadOnlyByteBuffer(),
              chunk.getCrc());
      case END -> complete(part.getEnd().getFiles());
      case PART_NOT_SET -> {
        if (part.getSerializedSize() > 0) { // an empty part only says that the source is at work
          throw new IOException("an unknown part came");
        }
      }
    }
  }

  /**
   * Starts the copy with this id. A copy that was interrupted continues at {@link #fileOrNull} and
   * {@link #fileOffset}; any other starts from its beginning.
   *
   * @param reused those of the {@link #receivedFiles} that a new copy continues
   */
  public void begin(String snapshotId, Copy known, Collection<String> reused) throws IOException {
    if (!snapshotId.equals(id) || open == null) {
      startOver(reused);
      id = snapshotId;
    }
    position = known;
  }

  /** Returns the files that are on disk. Reads those that this object has not written. */
  List<ReceivedFile> receivedFiles() throws IOException {
    if (Files.notExists(
        directory.resolve(
            "store"))) { // the shard's folder may have been deleted since the last call
      close();
      contents.clear();
      return List.of();
    }
    Map<String, Path> onDisk = filesOnDisk();
    contents.keySet().retainAll(onDisk.keySet());
    for (Map.Entry<String, Path> file : onDisk.entrySet()) {
      if (!contents.containsKey(file.getKey())) {
        adopt(file.getKey(), file.getValue());
      }
    }
    return contents.entrySet().stream()
        .map(file ->
            ReceivedFile.newBuilder()
                .setName(file.getKey())
                .setBytes(file.getValue().bytes)
                .setCrc((int) file.getValue().crc.getValue())
                .build())
        .toList();
  }

  /** Reads a file that an earlier transfer has left, so that it can be offered for reuse. */
  private void adopt(String name, Path file) throws ClosedChannelException {
    Content content = new Content();
    try (FileChannel channel = DurableFiles.open(file, StandardOpenOption.READ)) {
      ByteBuffer buffer = ByteBuffer.allocate(SnapshotChunks.CHUNK_BYTES);
      while (channel.read(buffer.clear()) > 0) {
        content.bytes += buffer.position();
        content.crc.update(buffer.flip());
      }
      contents.put(name, content);
      // Verified before the transfer, during which the source must keep its log for this node.
      StoreVerifier.verifyFile(file);
      content.isVerified = true;
    } catch (ClosedChannelException stopping) {
      throw stopping;
    } catch (IOException | StoreException unreadableOrPartial) {
      // The next copy replaces the file, or continues it.
    }
  }

  /** Returns the node that has sent the files, or {@link NodeMetadata#NONE}. */
  int source() {
    try {
      return Integer.parseInt(Files.readString(directory.resolve(SOURCE)));
    } catch (IOException | NumberFormatException unknown) {
      return NodeMetadata.NONE;
    }
  }

  /** Notes the source of the copy that has begun. */
  void noteSource(int nodeId) throws IOException {
    if (source() != nodeId) {
      DurableFiles.write(directory.resolve(SOURCE), Integer.toString(nodeId));
    }
  }

  /**
   * Notes what {@link #successorOrNull} needs, to be saved when the copy is complete. The property
   * {@code forced-epoch} is the newest epoch whose leader may have lacked committed records.
   *
   * @param isRepair true if the copy replaces a damaged replica
   */
  void describe(ReplicaHistory history, boolean isRepair) {
    description =
        "history="
            + history.toText()
            + "\nforced-epoch="
            + history.doubtfulEpoch()
            + "\nrepair="
            + isRepair
            + "\n";
  }

  /** The size of all that has arrived of the current copy. */
  long receivedBytes() {
    return contents.values().stream().mapToLong(content -> content.bytes).sum();
  }

  /** The id of the copy that has begun, or null. */
  public @Nullable String idOrNull() {
    return id;
  }

  /** The last file received, in part or whole; null if the copy cannot continue. */
  public @Nullable String fileOrNull() {
    return open == null ? null : openName;
  }

  /** The number of bytes of {@link #fileOrNull} that have been received. */
  public long fileOffset() throws IOException {
    FileChannel channel = open;
    return channel == null ? 0 : channel.size();
  }

  /**
   * Writes the next part of a file. Files arrive one after the other, each from beginning to end.
   */
  public void write(String file, long offset, ByteBuffer data, int crc) throws IOException {
    CRC32C actual = new CRC32C();
    actual.update(data.duplicate());
    if ((int) actual.getValue() != crc) {
      throw new IOException("what arrived of " + file + " is damaged");
    }
    FileChannel channel = open;
    if (channel == null || !file.equals(openName)) {
      channel = open(file);
    }
    if (channel.size() != offset) {
      throw new IOException("a part of " + file + " is missing");
    }
    Content content = contents.computeIfAbsent(file, name -> new Content());
    while (data.hasRemaining()) {
      content.isVerified = false;
      int from = data.position();
      content.bytes += channel.write(data);
      content.crc.update(data.duplicate().limit(data.position()).position(from));
    }
  }

  private FileChannel open(String file) throws IOException {
    closeFile();
    Path store = directory.resolve("store");
    Path path = store.resolve(file).normalize();
    if (!path.startsWith(store) || !files.add(file)) {
      throw new IOException("a file named " + file + " cannot be part of a store twice");
    }
    DurableFiles.createDirectoryWithoutFsync(path.resolveSibling(""));
    FileChannel channel =
        DurableFiles.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    open = channel;
    openName = file;
    return channel;
  }

  /**
   * Fsyncs and verifies the file that was written last. Verifying all files of a large copy at the
   * end would take so long that the source might meanwhile delete the log records that follow the
   * copy.
   */
  private void closeFile() throws IOException {
    FileChannel channel = open;
    String name = openName;
    open = null;
    if (channel == null || name == null) {
      return;
    }
    Path file = directory.resolve("store").resolve(name);
    Content content = contents.get(name);
    try (channel) {
      channel.force(true);
      if (content != null && !content.isVerified) {
        StoreVerifier.verifyFile(file);
        content.isVerified = true;
      }
    } catch (IOException | StoreException untrusted) { // the disk may not have what was written
      contents.remove(name);
      DurableFiles.delete(file);
      throw untrusted;
    }
  }

  /**
   * Verifies and completes the copy. All of it is on disk when this returns.
   *
   * @throws StoreException if it is damaged
   */
  public void complete(int fileCount) throws IOException {
    closeFile();
    try {
      verifyAndComplete(fileCount);
    } catch (StoreException refused) {
      DurableFiles.delete(directory); // nothing of it is trusted
      throw refused;
    }
  }

  private void verifyAndComplete(int fileCount) throws IOException {
    Copy known = position;
    if (known == null || fileCount != files.size()) {
      throw new IOException(files.size() + " files came instead of " + fileCount);
    }
    long applied = check.verify(directory.resolve("store"));
    if (applied != known.appliedOffset()) {
      throw new StoreException(
          StoreException.Category.CORRUPTION,
          "the copy ends at offset " + applied + ", not " + known.appliedOffset());
    }
    DurableFiles.fsyncDirectory(directory.resolve("store"));
    complete(directory, known, description);
  }

  private static void complete(Path directory, Copy position, String description)
      throws IOException {
    CheckedText.write(
        directory.resolve(COMPLETE),
        "applied-offset="
            + position.appliedOffset()
            + "\nprevious-crc="
            + position.previousCrc()
            + "\nprevious-epoch="
            + position.previousEpoch()
            + "\n"
            + description);
  }

  /**
   * Creates the folder of a new shard, with a complete snapshot of a local store in it.
   *
   * @param history of the store's own log
   * @param copy copies the store to a directory that does not exist, and returns its position
   */
  public static void prepare(
      DataDirectory directory, int shard, ReplicaHistory history, Function<Path, Copy> copy)
      throws IOException {
    directory
        .shards()
        .create(
            shard,
            folder -> {
              Path snapshot = folder.resolve(directory.snapshot(shard).getFileName());
              DurableFiles.createDirectoryWithoutFsync(snapshot);
              Copy at = copy.apply(snapshot.resolve("store"));
              ReplicaHistory shared = history.upTo(at.previousEpoch(), at.appliedOffset());
              complete(snapshot, at, "history=" + shared.toText() + "\n");
            });
  }

  /**
   * Returns the history of a complete copy, if the replica that it is about to replace may have
   * acknowledged writes that the copy lacks. The caller must then examine the old files, and
   * preserve them if need be, before {@link #install}. That is the case if the replica is damaged,
   * or if the copy's history does not rule it out. Null otherwise, and also if there is no complete
   * copy, or {@code install} has already replaced the store.
   *
   * @param mark the epoch and offset up to which the old replica's log is known to be committed
   */
  public static @Nullable ReplicaHistory successorOrNull(
      DataDirectory directory, int shard, CommitMark mark) throws IOException {
    Path snapshot = directory.snapshot(shard);
    Copy at = completeOrNull(snapshot);
    if (at == null || Files.notExists(snapshot.resolve("store"))) {
      return null;
    }
    Properties properties = read(snapshot.resolve(COMPLETE));
    ReplicaHistory successor = historyOf(properties, at);
    boolean isDamaged =
        Boolean.parseBoolean(properties.getProperty("repair"))
            || directory.shards().damageOrNull(shard) != null;
    return isDamaged || successor.mayLackWritesOf(mark) ? successor : null;
  }

  private static ReplicaHistory historyOf(Properties properties, Copy at) {
    String text = properties.getProperty("history");
    ReplicaHistory history =
        text == null
            ? ReplicaHistory.of(List.of(), at.previousEpoch(), at.appliedOffset())
            : ReplicaHistory.parse(text);
    return history.with(
        history.startCrcs(), Long.parseLong(properties.getProperty("forced-epoch", "0")));
  }

  /**
   * Replaces a shard's log and store by its snapshot, if one was received completely. Neither may
   * be open. After a crash, or if the disk is full, the next call continues.
   *
   * @return the position of the new log; null if there was no snapshot
   */
  public static @Nullable Copy install(
      DataDirectory directory, int shard, Supplier<ReplicaLog> openLog) throws IOException {
    Path snapshot = directory.snapshot(shard);
    Copy position = completeOrNull(snapshot);
    if (position == null) {
      return null;
    }
    Path received = snapshot.resolve("store");
    // The store is replaced first, because the later steps may need the space of the old one.
    if (Files.exists(received)) {
      Path store = snapshot.resolveSibling("store");
      DurableFiles.delete(store);
      DurableFiles.moveWithoutFsync(received, store);
    }
    DurableFiles.fsyncDirectory(snapshot.resolveSibling(""));
    try (ReplicaLog log = openOrRenew(directory.shards().log(shard), openLog)) {
      // The saved committed offset may decrease here, if an operator has forced another leader.
      directory.shards().note(shard, position.appliedOffset());
      log.reset(position.appliedOffset(), position.previousCrc(), position.previousEpoch());
    } catch (ReplicaLog.LogFullException full) {
      throw new IOException(full.getMessage(), full);
    }
    ReplicaHistory history = historyOf(read(snapshot.resolve(COMPLETE)), position);
    directory.histories().forget(shard);
    if (history.epochEnds().size() > 1) { // the log itself knows the last epoch
      directory.histories().save(shard, history);
    }
    directory.shards().noteDamage(shard, null);
    DurableFiles.delete(snapshot.resolve(COMPLETE));
    DurableFiles.fsyncDirectory(snapshot); // else a later start would reset the log again
    DurableFiles.delete(snapshot);
    return position;
  }

  private static ReplicaLog openOrRenew(Path log, Supplier<ReplicaLog> openLog) throws IOException {
    try {
      return openLog.get();
    } catch (ReplicaLog.LogCorruptedException damaged) {
      DurableFiles.delete(log);
      return openLog.get();
    }
  }

  /** The position of the complete copy in this directory, or null. */
  public static @Nullable Copy completeOrNull(Path directory) throws IOException {
    Path file = directory.resolve(COMPLETE);
    if (Files.notExists(file)) {
      return null;
    }
    try {
      Properties properties = read(file);
      return new Copy(
          Long.parseLong(properties.getProperty("applied-offset")),
          Integer.parseInt(properties.getProperty("previous-crc")),
          Long.parseLong(properties.getProperty("previous-epoch")));
    } catch (CheckedText.DamagedException | IllegalArgumentException damaged) {
      throw new ReplicaLog.LogCorruptedException(file + " is damaged");
    }
  }

  private static Properties read(Path file) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(CheckedText.read(file)));
    return properties;
  }

  @Override
  public void close() throws IOException {
    FileChannel channel = open;
    open = null;
    if (channel != null) {
      channel.close();
    }
  }
}
