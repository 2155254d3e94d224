package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.journal.SharedJournal;
import io.cairn.replication.metadata.QuorumFiles;
import io.cairn.replication.metadata.StandaloneMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The directory in which a node keeps everything, held by one process at a time.
 *
 * <pre>
 *   LOCK              locked by the process that uses the directory; holds its id
 *   node.properties   format version and identity; also in node.properties.copy
 *   starts            a random number for each start; also in starts.copy
 *   metadata          the metadata of a standalone node
 *   metadata-quorum   the agreed metadata, on a member of the metadata quorum
 *   known-nodes       addresses to ask for the metadata, on a node outside the quorum
 *   newest-starts     the newest start of each node, on a member of the metadata quorum
 *   backup-notes      the last stored cut, and the unfinished restores
 *   requires-*        the settings that the node may not lose, and cluster-is-open: see SecurityMarkers
 *   shards.properties the committed end of each shard, to recognise a wrong folder
 *   shards/N/owner    the data directory to which the folder belongs
 *   shards/N/log      the log of shard N
 *   shards/N/store    the store of shard N
 *   shards/N/snapshot a copy of another node's store that will replace the shard's own
 *   journal           the newest records of all logs together, if several are written at a time
 *   cut-off           operations that were cut off from the logs before they were committed
 *   snapshots         copies of this node's stores while they are sent to other nodes
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
  /** The file that a process locks while it uses the directory. */
  public static final String LOCK = "LOCK";

  /** A directory with only these entries counts as empty. Systems and file browsers add them. */
  public static final Set<String> HARMLESS =
      Set.of(LOCK, "lost+found", ".DS_Store", "desktop.ini", "Thumbs.db");

  /**
   * The position of the locked byte in the lock file. It lies after the process id, because on
   * Windows other processes cannot read a locked region.
   */
  private static final long LOCKED_POSITION = 1 << 20;

  /**
   * Begins the system property that marks a directory as used by this process, before its real
   * path. A second node here must not even open the lock file: the system releases the lock when
   * the process closes any descriptor of that file. The mark is a property because an application
   * server may load Cairn several times, and these copies share only the JVM's own objects.
   */
  private static final String HELD = "cairn.held.";

  /** The file of {@link #soleMetadata()}. */
  public static final String SOLE_METADATA = "metadata";

  /** The directory of {@link #journal()}. */
  public static final String JOURNAL = "journal";

  /** The directory of {@link #clusterMetadata()}. */
  public static final String CLUSTER_METADATA = "metadata-quorum";

  private final Path path;
  private final Path realPath;
  private final FileChannel lockChannel;
  private volatile NodeIdentity identity; // only its level and its random id change
  private final Incarnations incarnations;
  private final ShardFolders shards;
  private final QuarantinedFolders setAside;
  private final InDoubtReports doubts;
  private final HistoryFiles historyFiles;

  /** The number of shards with which a new cluster starts, according to {@code split-keys}. */
  private final int firstShards;

  /**
   * Locks the directory for this process. Creates it if it is absent.
   *
   * @throws NodeStartException if another process uses it, or if it does not match the
   *     configuration
   */
  public static DataDirectory open(NodeConfig config) {
    Path path = config.dataDirectory().toAbsolutePath().normalize();
    try {
      DurableFiles.createDirectory(path);
      Path realPath = path.toRealPath();
      if (System.getProperties().putIfAbsent(HELD + realPath, "true") != null) {
        throw inUse(path, Long.toString(ProcessHandle.current().pid()));
      }
      try {
        return new DataDirectory(path, realPath, config);
      } catch (IOException | RuntimeException refused) {
        System.clearProperty(HELD + realPath);
        throw refused;
      }
    } catch (IOException failed) {
      throw unusable("The data directory " + path, failed);
    }
  }

  private DataDirectory(Path path, Path realPath, NodeConfig config) throws IOException {
    this.path = path;
    this.realPath = realPath;
    firstShards = config.splitKeys().size() + 1;
    DirectoryFormat.check(path); // before the lock, which writes
    lockChannel = lock(path);
    try {
      String pid = ProcessHandle.current().pid() + "\n";
      lockChannel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      lockChannel.truncate(pid.length());
      identity = readOrCreate(path, config);
      PrivateData.close(path); // only now, because a mistyped path may be anybody's directory
      NestedDirectories.warnIfInsideAnother(realPath);
      incarnations = Incarnations.next(path);
      shards = findFolders(path, identity);
      if (Incarnations.lastWasOfEarlierRelease(path)) {
        dropStaleNotes(path);
      }
      setAside = new QuarantinedFolders(path.resolve("shards"));
      setAside.refresh();
      doubts = new InDoubtReports(path.resolve("cut-off"));
      doubts.refresh();
      historyFiles = new HistoryFiles(path, shards);
    } catch (IOException | RuntimeException refused) {
      closeQuietly(lockChannel, refused);
      throw refused;
    }
  }

  /**
   * Deletes the side files that describe the journal and the quorum's log. They are stale after an
   * earlier release has run here, because it changes those logs without updating the side files.
   */
  private static void dropStaleNotes(Path path) throws IOException {
    for (Path note :
        List.of(
            SharedJournal.useMark(path.resolve(JOURNAL)),
            QuorumFiles.promises(path.resolve(CLUSTER_METADATA)))) {
      if (DurableFiles.delete(note)) {
        DurableFiles.fsyncDirectory(note.resolveSibling(""));
      }
    }
  }

  private static Set<Integer> standaloneShards(Path path, NodeIdentity identity)
      throws IOException {
    try (StandaloneMetadata sole =
        StandaloneMetadata.open(identity.nodeId(), path.resolve(SOLE_METADATA))) {
      return sole.current().shards().keySet();
    }
  }

  /** Checks all folders before any is opened. A member copies a missing one from its leader. */
  private static ShardFolders findFolders(Path path, NodeIdentity identity) throws IOException {
    ShardFolders folders = new ShardFolders(path, identity.storeId());
    boolean isAlone = identity.clusterName().isEmpty();
    if (isAlone && !folders.hadList()) {
      standaloneShards(path, identity).forEach(folders::expect);
    }
    for (int shard : folders.numbers()) {
      folders.inspect(shard, isAlone);
    }
    return folders;
  }

  /**
   * Records this start, and mends the directory's identity. Call it once the shards are open, and
   * before the process registers with its cluster.
   */
  public synchronized void noteStart() {
    try {
      incarnations.write(path);
      IdentityFile.mend(path);
    } catch (IOException failed) {
      throw unusable("The data directory " + path, failed);
    }
  }

  static NodeStartException unusable(String what, IOException failed) {
    return new NodeStartException(
        what + " cannot be used: " + describe(failed) + "." + Advice.after(failed), failed);
  }

  /**
   * Describes an exception by its type and message, because the message of a file system exception
   * is often only a path.
   */
  static String describe(IOException failed) {
    return failed.getClass().getSimpleName().replace("Exception", "") + ": " + failed.getMessage();
  }

  private static void closeQuietly(FileChannel channel, Exception reason) {
    try {
      channel.close();
    } catch (IOException failed) {
      reason.addSuppressed(failed);
    }
  }

  private static FileChannel lock(Path path) throws IOException {
    Path file = path.resolve(LOCK);
    FileChannel channel =
        DurableFiles.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    if (channel.tryLock(LOCKED_POSITION, 1, false) == null) {
      channel.close();
      String holder = new String(DurableFiles.readSmall(file), StandardCharsets.US_ASCII).trim();
      throw inUse(path, holder.isEmpty() ? "unknown" : holder);
    }
    return channel;
  }

  private static NodeStartException inUse(Path path, String holder) {
    return new NodeStartException(
        "The data directory "
            + path
            + " is in use by another Cairn node (process "
            + holder
            + "): stop that one first, or choose another --data-dir.");
  }

  private static NodeIdentity readOrCreate(Path path, NodeConfig config) throws IOException {

    if (IdentityFile.exists(path)) {
      NodeIdentity identity = DirectoryFormat.identity(path);
      check(path, config, identity);
      return joined(path, config, identity);
    }
    List<String> others;
    try (Stream<Path> entries = Files.list(path)) {
      others =
          entries
              .map(entry -> String.valueOf(entry.getFileName()))
              .filter(name -> !HARMLESS.contains(name) && !name.endsWith(".tmp"))
              .sorted()
              .toList();
    }
    if (others.contains("shards")) {
      throw new NodeStartException(
          "The data directory " + path + " has lost node.properties. " + Advice.KEEP);
    }
    if (!others.isEmpty()) {
      throw new NodeStartException(
          "The directory "
              + path
              + " is not empty and not a Cairn data directory (it holds "
              + others.getFirst()
              + " but no node.properties): "
              + NestedDirectories.advice(path, others));
    }
    NodeIdentity identity =
        NodeIdentity.create(
            clusterName(config),
            config.nodeId() == 0 ? NodeConfig.DEFAULT_NODE_ID : config.nodeId());
    IdentityFile.write(path, identity.toText());
    return identity;
  }

  private static String clusterName(NodeConfig config) {
    return config.cluster() == null ? "" : config.cluster().name();
  }

  /**
   * Returns this directory's identity as a part of the configured cluster. A standalone node may
   * become the first node of a cluster, but a node cannot leave or change its cluster.
   */
  private static NodeIdentity joined(Path path, NodeConfig config, NodeIdentity identity)
      throws IOException {
    String name = clusterName(config);
    if (name.equals(identity.clusterName())) {
      return identity;
    }
    if (!identity.clusterName().isEmpty()) {
      throw new NodeStartException(
          "The data directory "
              + path
              + " belongs to the cluster \""
              + identity.clusterName()
              + (name.isEmpty()
                  ? "\" and cannot be opened by a standalone node: give cluster.name and"
                      + " cluster.members as before."
                  : "\" and not to \""
                      + name
                      + "\": correct cluster.name, or choose another --data-dir."));
    }
    if (!findFolders(path, identity).numbers().containsAll(standaloneShards(path, identity))) {
      throw new NodeStartException(
          "The node stopped while one of its shards was being divided: start it once standalone,"
              + " without cluster.members, before it joins others. Nothing was changed.");
    }
    BackupNotes.saveFormerId(path, identity.clusterId());
    NodeIdentity joined = identity.inCluster(name);
    IdentityFile.write(path, joined.toText());
    return joined;
  }

  private static void check(Path path, NodeConfig config, NodeIdentity identity) {
    if (config.nodeId() != 0 && config.nodeId() != identity.nodeId()) {
      throw new NodeStartException(
          "The data directory "
              + path
              + " belongs to node "
              + identity.nodeId()
              + " and cannot be opened as node-id "
              + config.nodeId()
              + ".");
    }
  }

  public Path path() {
    return path;
  }

  public NodeIdentity identity() {
    return identity;
  }

  /** Notes that formats of this feature level may be in the directory from now on. */
  public synchronized void raiseLevel(int level) throws IOException {
    if (level > identity.level()) {
      NodeIdentity raised = identity.atLevel(level);
      IdentityFile.write(path, raised.toText());
      identity = raised;
    }
  }

  /** Notes the cluster's random id, unless it is empty or the directory has one. */
  public synchronized void noteRandomId(String randomId) throws IOException {
    if (!randomId.isEmpty() && identity.randomId().isEmpty()) {
      NodeIdentity noted = identity.withRandomId(randomId);
      IdentityFile.write(path, noted.toText());
      identity = noted;
    }
  }

  /**
   * The numbers of the shards in this directory. For a new directory, the numbers of the shards
   * with which a new cluster may start.
   */
  public List<Integer> shardNumbers() {
    return !shards.hadList() && shards.numbers().isEmpty()
        ? IntStream.range(0, firstShards).boxed().toList()
        : shards.numbers();
  }

  /** The id of this process on this directory. */
  public ProcessId process() {
    return new ProcessId(identity.nodeId(), identity.storeUuid(), incarnations.current());
  }

  /** The incarnations of all processes before this one. */
  public Set<Long> earlierStarts() {
    return incarnations.earlier();
  }

  /** The file in which a standalone node keeps its metadata. */
  public Path soleMetadata() {
    return path.resolve(SOLE_METADATA);
  }

  /** The file in which a member of the metadata quorum keeps the newest start of each node. */
  public Path newestStarts() {
    return path.resolve("newest-starts");
  }

  /** The directory of the journal that the logs of all shards share. */
  public Path journal() {
    return path.resolve(JOURNAL);
  }

  /** The directory in which a member of the metadata quorum keeps the agreed metadata. */
  public Path clusterMetadata() {
    return path.resolve(CLUSTER_METADATA);
  }

  /** The file in which a node outside the metadata quorum keeps the addresses of other nodes. */
  public Path knownNodes() {
    return path.resolve("known-nodes");
  }

  public HistoryFiles histories() {
    return historyFiles;
  }

  /** The reports about writes in doubt, which are kept in the folder {@code cut-off}. */
  public InDoubtReports doubts() {
    return doubts;
  }

  /** The folders in which the files of damaged replicas were set aside. */
  public QuarantinedFolders setAside() {
    return setAside;
  }

  /** The folders of the shards. */
  public ShardFolders shards() {
    return shards;
  }

  /**
   * Checks a shard's folder. Call it before anything in the folder is opened.
   *
   * @throws NodeStartException if it is not the folder that was here before
   */
  public void checkShard(int shard) {
    try {
      shards.check(shard);
    } catch (IOException failed) {
      throw unusable("The folder " + shards.folder(shard), failed);
    }
  }

  /** The directory of a shard's log, created if absent. */
  public Path log(int shard) {
    return create(shard, "log");
  }

  /** The directory of a shard's store, created if absent. */
  public Path store(int shard) {
    return create(shard, "store");
  }

  /** The file for operations that are cut off from a shard's log. */
  public CutOffFile cutOff(int shard) {
    return new CutOffFile(path.resolve("cut-off").resolve("shard-" + shard + ".jsonl"));
  }

  /** The directory for a copy of another node's store that will replace the shard's own. */
  public Path snapshot(int shard) {
    return shards.folder(shard).resolve("snapshot");
  }

  private Path create(int shard, String name) {
    Path directory = shards.folder(shard).resolve(name);
    try {
      DurableFiles.createDirectory(directory);
    } catch (IOException failed) {
      throw unusable("The directory " + directory, failed);
    }
    return directory;
  }

  /** Releases the directory for other processes. */
  @Override
  public void close() {
    try {
      lockChannel.close();
    } catch (IOException failed) {
      throw new IllegalStateException("The lock of " + path + " cannot be released", failed);
    } finally {
      System.clearProperty(HELD + realPath);
    }
  }
}
