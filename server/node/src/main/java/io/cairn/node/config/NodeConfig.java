package io.cairn.node.config;

import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a node. It is always valid, because the constructor checks the settings
 * against each other. {@link Settings} has the meaning and range of each.
 *
 * @param nodeId 0 for the id with which the data directory was created
 * @param cluster null for a standalone node
 * @param splitKeys the first keys of the shards of a new cluster, except that of the first shard
 */
public record NodeConfig(
    Path dataDirectory,
    int nodeId,
    List<String> splitKeys,
    Network network,
    Limits limits,
    Log log,
    Storage storage,
    Replication replication,
    Feed feed,
    @Nullable Cluster cluster,
    long drainTimeoutMillis) {

  public static final int DEFAULT_NODE_ID = 1;

  /** The largest overhead of a request in bytes, beyond its keys and values. */
  private static final int REQUEST_OVERHEAD_BYTES = 256;

  /**
   * @param advertise address that is advertised to clients; null if it is not configured
   * @param metricsListen null for none
   * @param tls null for none
   * @param accessFile null if every caller may do everything
   * @param slowCallMillis 0 to log no slow calls
   * @param shownKeyBytes 0 to log no keys; negative to log each key's first part and a hash of the
   *     rest
   */
  public record Network(
      Address listen,
      @Nullable Address advertise,
      @Nullable Address metricsListen,
      boolean insecure,
      @Nullable Tls tls,
      @Nullable Path accessFile,
      long slowCallMillis,
      int shownKeyBytes) {

    /** True if a client must show a certificate to connect. */
    public boolean requiresCertificate() {
      return tls != null && tls.clientCa() != null && !tls.isClientOptional();
    }

    /** True if clients must prove who they are, with a token or a certificate. */
    public boolean authenticatesClients() {
      return accessFile != null || requiresCertificate();
    }
  }

  /**
   * @param clientCa null when any client may call
   * @param peerCa null when there are no other nodes
   * @param peerNames the names of which a node's certificate must have one; empty for the default
   * @param isClientOptional true if a client may also call without a certificate
   */
  public record Tls(
      Path certificate,
      Path key,
      @Nullable Path clientCa,
      @Nullable Path peerCa,
      List<String> peerNames,
      boolean isClientOptional) {}

  /**
   * The cluster that the node belongs to.
   *
   * @param members the nodes that agree on the metadata
   * @param peerListen address at which other nodes call this one
   * @param zone the node's failure domain, such as its rack; empty for none
   */
  public record Cluster(
      String name,
      List<Member> members,
      Address peerListen,
      String zone,
      LinkReport.Distant distant,
      boolean gathersLeaders) {
    public Cluster {
      members = List.copyOf(members);
    }

    /** The host by which other nodes call this one. */
    public String hostOf(int nodeId) {
      Member own = memberOrNull(nodeId);
      return own == null ? peerListen.host() : own.peer().host();
    }

    /** The member with this id, or null. */
    public @Nullable Member memberOrNull(int nodeId) {
      return members.stream().filter(m -> m.nodeId() == nodeId).findFirst().orElse(null);
    }
  }

  /**
   * A member of the metadata quorum.
   *
   * @param peer address at which other nodes call it
   * @param metadataPort port of the metadata quorum, on the same host
   */
  public record Member(int nodeId, Address peer, int metadataPort) {}

  public record Replication(
      long failureTimeoutMillis,
      long lagTimeoutMillis,
      long maxInFlightBytes,
      long snapshotBytesPerSecond) {}

  /** Limits of the change feeds. */
  public record Feed(int maxSubscriptions, int maxRanges, long maxUnsentBytes) {}

  public record Limits(
      int maxKeyBytes,
      int maxValueBytes,
      int maxKeysPerRequest,
      int maxMessageBytes,
      long maxInFlightBytes,
      long maxUnappliedBytes,
      int maxWaitingReads,
      int maxScans,
      int scanChunkBytes,
      int maxCallsPerConnection,
      long maxPipelinedBytes,
      int maxShardHistograms) {}

  public record Log(
      long segmentBytes,
      int maxRecordBytes,
      long retentionBytes,
      long diskReserveBytes,
      int maxUnsyncedRecords,
      long slowSyncMillis,
      int retryWindowOperations,
      long retryWindowBytes) {}

  public record Storage(
      long blockCacheBytes,
      long writeBufferBytes,
      long writeMemoryBytes,
      long flushAfterBytes,
      long scrubEveryMillis,
      long scrubBytesPerSecond,
      int readThreads) {
    /**
     * Returns the configured write memory, or else the default for a machine with so much memory.
     */
    public long writeMemoryBytes(long machineBytes) {
      long share = machineBytes / (machineBytes < 768L << 20 ? 16 : 8);
      return writeMemoryBytes == 0
          ? Math.max(writeBufferBytes, Math.min(share, 256L << 20))
          : Math.max(writeMemoryBytes, 1 << 20);
    }
  }

  /** Returns the most bytes that a transaction may write. A change feed sends it in one message. */
  public int maxTransactionBytes() {
    return Math.min(log.maxRecordBytes(), limits.maxMessageBytes()) / 2;
  }

  public NodeConfig {
    splitKeys = List.copyOf(splitKeys);
    List<String> problems = new ArrayList<>();
    Size message = new Size(Settings.MAX_MESSAGE, limits.maxMessageBytes(), problems);
    Size inFlight = new Size(Settings.MAX_IN_FLIGHT, limits.maxInFlightBytes(), problems);
    Size chunk = new Size(Settings.SCAN_CHUNK, limits.scanChunkBytes(), problems);
    Size unapplied = new Size(Settings.MAX_UNAPPLIED, limits.maxUnappliedBytes(), problems);
    Size record = new Size(Settings.MAX_RECORD, log.maxRecordBytes(), problems);
    Size segment = new Size(Settings.SEGMENT_SIZE, log.segmentBytes(), problems);
    Size reserve = new Size(Settings.DISK_RESERVE, log.diskReserveBytes(), problems);
    message.mustHold(requestBytes(limits), limits);
    record.mustHold(operationBytes(limits) + LogRecord.HEADER_BYTES, limits);
    inFlight.mustHold(2 * requestBytes(limits), limits);
    // A scan keeps slightly more than two of its chunks in memory.
    inFlight.mustBeAtLeast(3, chunk);
    unapplied.mustBeAtLeast(1, record);
    segment.mustBeAtLeast(4, record);
    // The log's preallocated next segment must hold the writes that are already accepted when space
    // runs out.
    segment.mustBeAtLeast(1, unapplied);
    // A quarter of the reserved disk space must hold the writes that are already accepted when
    // space runs out.
    reserve.mustBeAtLeast(4, unapplied);
    if (storage.writeMemoryBytes() != 0) {
      new Size(Settings.WRITE_MEMORY, storage.writeMemoryBytes(), problems)
          .mustBeAtLeast(1, new Size(Settings.WRITE_BUFFER, storage.writeBufferBytes(), problems));
    }
    checkOpenToOthers(problems, network);
    checkPeers(problems, network, cluster);
    checkAccess(problems, network, cluster);
    checkClientAddress(problems, network, cluster, nodeId);
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
  }

  /** The bytes of the largest operation. A put has a key and a value, a Clear has two keys. */
  private static long operationBytes(Limits limits) {
    return (long) limits.maxKeyBytes()
        + Math.max(limits.maxKeyBytes(), limits.maxValueBytes())
        + Operation.MAX_OVERHEAD_BYTES;
  }

  /** The bytes of the largest request. A Scan that continues another one has three keys. */
  private static long requestBytes(Limits limits) {
    return Math.max(operationBytes(limits), 3L * limits.maxKeyBytes()) + REQUEST_OVERHEAD_BYTES;
  }

  private static void checkOpenToOthers(List<String> problems, Network network) {
    if (network.tls() != null && network.tls().isClientOptional() && network.accessFile() == null) {
      problems.add(
          "tls.client-certificate-optional needs access.file: without it, callers with no"
              + " certificate would have all rights.");
    }
    if (network.listen().isLoopback() || network.insecure()) {
      return;
    }
    if (network.tls() == null) {
      problems.add(
          "listen ("
              + network.listen()
              + ") can be reached from other machines without TLS: set tls.certificate, tls.key and"
              + " access.file, or insecure: true if everybody who reaches it may read and change"
              + " everything.");
    } else if (!network.authenticatesClients()) {
      problems.add(
          "listen ("
              + network.listen()
              + ") can be reached from other machines, and TLS alone keeps nobody out: set"
              + " access.file or tls.client-ca, or insecure: true if everybody who reaches it may"
              + " read and change everything.");
    }
  }

  private static void checkPeers(
      List<String> problems, Network network, @Nullable Cluster cluster) {
    if (cluster == null) {
      return;
    }
    Tls tls = network.tls();
    if (tls != null && tls.peerCa() == null) {
      problems.add("tls.peer-ca must be given when a node of a cluster has TLS.");
    }
    if (tls == null && !network.insecure() && !cluster.peerListen().isLoopback()) {
      problems.add(
          "peer-listen ("
              + cluster.peerListen()
              + ") can be reached from other machines without TLS: set tls.certificate, tls.key and"
              + " tls.peer-ca, or insecure: true if everybody who reaches it may read and change"
              + " everything.");
    }
  }

  private static void checkAccess(
      List<String> problems, Network network, @Nullable Cluster cluster) {
    if (network.accessFile() == null) {
      return;
    }
    if (network.insecure()) {
      problems.add(
          "access.file cannot be used with insecure: true, which lets a node be open and tokens"
              + " cross the network in the clear: remove insecure, and set up TLS if other machines"
              + " can reach the node.");
    } else if (cluster != null && network.tls() == null) {
      problems.add(
          "access.file needs TLS in a cluster, because nodes know each other by their certificates:"
              + " set tls.certificate, tls.key and tls.peer-ca.");
    }
  }

  /** Clients must be able to call every node of a cluster, because each may lead. */
  private static void checkClientAddress(
      List<String> problems, Network network, @Nullable Cluster cluster, int nodeId) {
    Address advertise = network.advertise();
    if (advertise != null && (advertise.isWildcard() || advertise.port() == 0)) {
      problems.add(
          "advertise ("
              + advertise
              + ") is not an address that clients can call: give the name or IP address of this machine, and"
              + " the port.");
    }
    if (advertise == null
        && cluster != null
        && network.listen().isLoopback()
        && !new Address(cluster.hostOf(nodeId), 0).isLoopback()) {
      problems.add(
          "listen ("
              + network.listen()
              + ") can be called from this machine only, but the cluster has other machines, whose"
              + " clients are sent to this node too: listen on an address that they reach, or give"
              + " advertise.");
    }
  }

  /**
   * The address that this node advertises to clients. Null if it is unknown: a standalone node that
   * listens on all addresses cannot know which one its clients use.
   *
   * @param port the port on which it listens
   */
  public @Nullable Address clientAddressOrNull(int port) {
    if (network.advertise() != null) {
      return network.advertise();
    }
    if (!network.listen().isWildcard()) {
      return new Address(network.listen().host(), port);
    }
    return cluster == null ? null : new Address(cluster.hostOf(nodeId), port);
  }

  /** The value of a setting in bytes, which adds a problem if it is too small for another. */
  private record Size(Setting setting, long bytes, List<String> problems) {

    void mustHold(long neededBytes, Limits limits) {
      if (bytes < neededBytes) {
        problems.add(
            "%s must be at least %s to hold a key of %s with a value of %s or with other keys."
                .formatted(
                    this,
                    Values.format(Setting.Kind.SIZE, neededBytes),
                    new Size(Settings.MAX_KEY, limits.maxKeyBytes(), problems),
                    new Size(Settings.MAX_VALUE, limits.maxValueBytes(), problems)));
      }
    }

    void mustBeAtLeast(int times, Size other) {
      if (bytes < times * other.bytes) {
        problems.add(
            this + " must be at least " + (times == 1 ? "" : times + " times ") + other + ".");
      }
    }

    @Override
    public String toString() {
      return setting.key() + " (" + Values.format(Setting.Kind.SIZE, bytes) + ")";
    }
  }
}
