package io.cairn.node.config;

import io.cairn.node.config.Setting.Kind;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** All settings. The documentation and the sample file are made from this list. */
public final class Settings {
  private static final List<Setting> LIST = new ArrayList<>();
  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;
  private static final long TIB = 1L << 40;

  public static final Setting DATA_DIR =
      text(
          "data-dir",
          Kind.PATH,
          "cairn-data",
          "Directory for all of the node's data. Created if it does not exist.");
  public static final Setting NODE_ID =
      number(
          "node-id",
          0,
          0,
          65_535,
          "The node's number in its cluster. It cannot change once the data directory"
              + " exists. 0: use the directory's number, or 1 for a new directory.");
  public static final Setting SPLIT_KEYS =
      text(
          "split-keys",
          Kind.TEXT,
          "",
          "Comma-separated keys at which a new cluster is split into shards. Used only when"
              + " the cluster is created. Empty: one shard, which is fastest on most machines.");
  public static final Setting LISTEN =
      text(
          "listen",
          Kind.ADDRESS,
          "127.0.0.1:7400",
          "Address for client connections. Port 0 picks a free port.");
  public static final Setting ADVERTISE =
      text(
          "advertise",
          Kind.TEXT,
          "",
          "The host:port that clients are told to connect to. Empty: the listen address,"
              + " with 0.0.0.0 replaced by the host that other nodes use for this node.");
  public static final Setting METRICS_LISTEN =
      text(
          "metrics-listen",
          Kind.ADDRESS,
          "127.0.0.1:7480",
          "HTTP address of /metrics, /livez, /servez and /readyz, or off to disable them."
              + " It has no TLS, so expose it only to trusted networks.");
  public static final Setting INSECURE =
      text(
          "insecure",
          Kind.SWITCH,
          "false",
          "Lets the node be open: reachable from other machines without TLS or without"
              + " authentication, or without the access.file or tls.client-ca that it or its cluster"
              + " had. Anyone who can connect may then read and change all data.");
  public static final Setting TLS_CERTIFICATE =
      text("tls.certificate", Kind.PATH, "", "The node's certificate chain, PEM. Empty: no TLS.");
  public static final Setting TLS_KEY =
      text(
          "tls.key", Kind.PATH, "", "The certificate's private key, PEM (PKCS#8, PKCS#1 or SEC1).");
  public static final Setting TLS_CLIENT_CA =
      text(
          "tls.client-ca",
          Kind.PATH,
          "",
          "Certificate authorities for client certificates, PEM. Setting this requires mTLS"
              + " from clients. Empty: clients need no certificate.");

  public static final Setting TLS_CLIENT_OPTIONAL =
      text(
          "tls.client-certificate-optional",
          Kind.SWITCH,
          "false",
          "With tls.client-ca, also admits clients without a certificate, such as users"
              + " with a token. Also lets a node drop its tls.client-ca. Requires access.file.");

  public static final Setting TLS_PEER_CA =
      text(
          "tls.peer-ca",
          Kind.PATH,
          "",
          "Certificate authorities for mTLS between nodes, PEM. Each node's tls.certificate"
              + " must be signed by one of them. Required in a cluster with TLS.");

  public static final Setting TLS_PEER_NAMES =
      text(
          "tls.peer-names",
          Kind.TEXT,
          "",
          "Comma-separated names, one of which a node's certificate must have as its common"
              + " name or subject alternative name. Accepts wildcards such as *.example.org."
              + " Empty: with access.file or tls.client-ca, the hosts of the cluster's nodes and"
              + " the subject of this node's certificate; otherwise any name.");

  public static final Setting ACCESS_FILE =
      text(
          "access.file",
          Kind.PATH,
          "",
          "File that defines users and their permissions. Must be the same on all nodes."
              + " Empty: every admitted client has full access.");

  public static final Setting CLUSTER_NAME =
      text(
          "cluster.name",
          Kind.TEXT,
          "",
          "The cluster's name. Must be the same on all its nodes, and unique among your clusters.");
  public static final Setting CLUSTER_MEMBERS =
      text(
          "cluster.members",
          Kind.TEXT,
          "",
          "The 1, 3 or 5 nodes that form the metadata quorum and hold the initial shards,"
              + " as comma-separated node-id=host:peer-port/metadata-port. Must be the same on"
              + " all nodes. Empty: a standalone node.");
  public static final Setting PEER_LISTEN =
      text(
          "peer-listen",
          Kind.TEXT,
          "",
          "The host:port for connections from other nodes. Empty: this node's address in"
              + " cluster.members. Only nodes listed there may use 0.0.0.0.");
  public static final Setting ZONE =
      text(
          "cluster.zone",
          Kind.TEXT,
          "",
          "The node's failure domain, such as its rack or data centre. A shard's replicas"
              + " are placed in different zones where possible. Empty: no zone.");
  public static final Setting DISTANT =
      text(
          "cluster.distant",
          Kind.SWITCH,
          "",
          "For a node at another site. True: it stays in sync however slow its links are, so"
              + " every STRONG write waits for it. False: it replicates asynchronously while they"
              + " are slow. Empty: it stays in sync if the other in-sync replicas would all be in"
              + " one other cluster.zone.");

  public static final Setting GATHER_LEADERS =
      text(
          "cluster.gather-leaders",
          Kind.SWITCH,
          "true",
          "Lets one node lead all shards under load, while it has CPU to spare and every node holds"
              + " every shard. False keeps the leaders spread. The controller's value counts, so"
              + " set it on all members.");

  public static final Setting FAILURE_TIMEOUT =
      duration(
          "cluster.failure-timeout",
          1_000,
          200,
          600_000,
          "How long a node may be silent before it is considered failed and its shards fail"
              + " over. Extended up to 8 times for nodes with hundreds of shards.");
  public static final Setting LAG_TIMEOUT =
      duration(
          "replication.lag-timeout",
          1_000,
          100,
          600_000,
          "How long a follower may lag before it leaves the in-sync replicas, so that"
              + " STRONG writes stop waiting for it.");
  public static final Setting REPLICATION_IN_FLIGHT =
      size(
          "replication.max-in-flight",
          16 * MIB,
          MIB,
          GIB,
          "Maximum unacknowledged log data in flight to one follower, divided among the"
              + " node's shards.");
  public static final Setting SNAPSHOT_RATE =
      size(
          "replication.snapshot-rate",
          64 * MIB,
          MIB,
          TIB,
          "Rate limit for sending a snapshot to another node, in bytes per second.");

  public static final Setting MAX_KEY =
      size("limits.max-key", 64 * KIB, 1, MIB, "Maximum key size.");
  public static final Setting MAX_VALUE =
      size("limits.max-value", MIB, 1, 16 * MIB, "Maximum value size.");
  public static final Setting MAX_KEYS =
      number(
          "limits.max-keys",
          1_000,
          1,
          100_000,
          "Maximum number of keys in one MultiGet or transaction.");
  public static final Setting MAX_MESSAGE =
      size(
          "limits.max-message",
          4 * MIB,
          4 * KIB,
          64 * MIB,
          "Maximum size of a request or a MultiGet response. Must fit one key and one value.");
  public static final Setting MAX_IN_FLIGHT =
      size(
          "limits.max-in-flight",
          64 * MIB,
          MIB,
          16 * GIB,
          "Memory for the requests and responses in flight, across all clients. Further"
              + " requests are rejected with OVERLOADED. Results that slow readers have not read"
              + " may take as much again. A small heap lowers this limit.");
  public static final Setting MAX_UNAPPLIED =
      size(
          "limits.max-unapplied",
          64 * MIB,
          MIB,
          16 * GIB,
          "Memory for writes that are accepted but not yet applied to a store, across all"
              + " shards. Further writes are rejected with OVERLOADED. A small heap lowers this"
              + " limit.");
  public static final Setting MAX_WAITING_READS =
      number(
          "limits.max-waiting-reads",
          100_000,
          1,
          10_000_000,
          "Maximum number of STRONG reads per shard that are waiting for a commit.");
  public static final Setting MAX_SCANS =
      number("limits.max-scans", 64, 1, 10_000, "Maximum number of open scans.");
  public static final Setting SCAN_CHUNK =
      size("limits.scan-chunk", 64 * KIB, KIB, 4 * MIB, "Approximate size of a scan's messages.");
  public static final Setting MAX_CALLS =
      number(
          "limits.max-calls-per-connection",
          4_096,
          1,
          1_000_000,
          "Maximum number of concurrent calls per connection. Further calls queue in the client.");
  public static final Setting MAX_PIPELINED =
      size(
          "limits.max-pipelined",
          8 * MIB,
          64 * KIB,
          GIB,
          "Maximum size of the operations in flight on one pipelined stream. Further"
              + " operations are rejected with OVERLOADED.");
  public static final Setting MAX_SHARD_HISTOGRAMS =
      number(
          "limits.max-shard-histograms",
          32,
          0,
          100_000,
          "Number of shards that get their own histograms, about 130 time series each. The"
              + " remaining shards share one set, labelled shard=other.");

  public static final Setting MAX_SUBSCRIPTIONS =
      number("feed.max-subscriptions", 10_000, 1, 1_000_000, "Maximum number of open watches.");
  public static final Setting MAX_RANGES =
      number(
          "feed.max-ranges", 1_000, 1, 100_000, "Maximum number of keys and ranges in one watch.");
  public static final Setting MAX_UNSENT =
      size(
          "feed.max-unsent",
          64 * MIB,
          MIB,
          16 * GIB,
          "Memory for watch events that clients have not read yet. At the limit, the watch"
              + " that has gone unread the longest is reset, and its client can resume from its"
              + " cursor.");
  public static final Setting SEGMENT_SIZE =
      size("log.segment-size", 64 * MIB, MIB, GIB, "Size of a preallocated write-ahead log file.");
  public static final Setting MAX_RECORD =
      size(
          "log.max-record",
          4 * MIB,
          4 * KIB,
          LogRecord.MAX_BYTES,
          "Maximum size of a log record, which is a batch of writes. Must fit one key and"
              + " one value.");
  public static final Setting RETENTION =
      size(
          "log.retention",
          GIB,
          0,
          TIB,
          "Amount of log retained so that watches can resume, across all shards. Released"
              + " when free disk space falls below twice log.disk-reserve.");
  public static final Setting DISK_RESERVE =
      size(
          "log.disk-reserve",
          256 * MIB,
          0,
          TIB,
          "Free disk space below which puts are rejected with DISK_FULL. Deletes are"
              + " accepted until a quarter of the reserve is left.");
  public static final Setting MAX_UNSYNCED =
      number(
          "log.max-unsynced-records",
          8,
          1,
          1_024,
          "Maximum number of log records that are waiting for an fsync. Further writes are"
              + " batched into the next record (group commit).");
  public static final Setting SLOW_SYNC =
      duration(
          "log.slow-sync",
          5_000,
          10,
          600_000,
          "An fsync that takes longer is reported as a problem while it lasts. Raising this"
              + " also delays the failover from a slow disk, which begins after 3/5 of this time,"
              + " but no sooner than 3s.");
  public static final Setting RETRY_WINDOW =
      number(
          "retry-window",
          100_000,
          1,
          10_000_000,
          "Number of write ids remembered to make retries idempotent. Divided among the"
              + " node's shards, with at least 10,000 per shard if the heap allows.");

  public static final Setting RETRY_WINDOW_BYTES =
      size(
          "retry-window-bytes",
          64 * MIB,
          MIB,
          TIB,
          "Amount of log retained per shard to rebuild the retry window after a restart."
              + " The total for all shards is limited to the larger of this and log.retention.");

  public static final Setting BLOCK_CACHE =
      size(
          "storage.block-cache",
          0,
          0,
          TIB,
          "Size of the read cache that all shards share. 0: up to a quarter of the memory"
              + " of the machine or container. With a Java heap below 768MiB, that default is"
              + " capped at four times the heap.");
  public static final Setting WRITE_BUFFER =
      size(
          "storage.write-buffer",
          32 * MIB,
          64 * KIB,
          GIB,
          "Size of a shard's memtable. A full memtable is flushed to a table file.");
  public static final Setting WRITE_MEMORY =
      size(
          "storage.write-memory",
          0,
          0,
          TIB,
          "Memory for the memtables of all shards, which are flushed early to stay within"
              + " it. 0: an eighth of the memory of the machine or container, at most 256MiB, or"
              + " a sixteenth if that memory is below 768MiB.");
  public static final Setting FLUSH_AFTER =
      size(
          "storage.flush-after",
          128 * MIB,
          MIB,
          TIB,
          "Amount of log after which a store is flushed. Crash recovery replays about this much.");
  public static final Setting SCRUB_EVERY =
      duration(
          "storage.scrub-every",
          7 * 86_400_000L,
          0,
          366 * 86_400_000L,
          "Interval of the scrub, which reads all files of each shard to find corruption."
              + " 0s: never.");
  public static final Setting SCRUB_RATE =
      size(
          "storage.scrub-rate",
          16 * MIB,
          1 << 10,
          TIB,
          "Rate limit of the scrub, in bytes per second.");
  public static final Setting READ_THREADS =
      number("storage.read-threads", 8, 1, 256, "Threads for reads that must go to the disk.");

  public static final Setting SLOW_CALL =
      duration(
          "slow-call",
          1_000,
          0,
          3_600_000,
          "Calls that take at least this long are logged with the stages that took the time, at"
              + " most one per second for each stage. 0s: disabled.");
  public static final Setting SHOWN_KEY_BYTES =
      add(
          new Setting(
              "shown-key-bytes",
              Kind.NUMBER,
              "",
              0,
              1_024,
              "How many bytes of a key the slow-call log and the audit log show in clear. 0: no keys."
                  + " Empty: the key's first part, such as sessions/, and a hash of the rest."));
  public static final Setting DRAIN_TIMEOUT =
      duration(
          "drain-timeout",
          5_000,
          0,
          600_000,
          "Time allowed for a graceful shutdown: handing over leaderships, finishing calls"
              + " and closing the stores. After that, the node exits anyway.");

  /** All settings, in the order of the documentation. */
  public static final List<Setting> ALL = Collections.unmodifiableList(LIST);

  private Settings() {}

  private static Setting text(String key, Kind kind, String defaultText, String meaning) {
    return add(new Setting(key, kind, defaultText, 0, 0, meaning));
  }

  private static Setting number(String key, long defaultValue, long min, long max, String meaning) {
    return ranged(key, Kind.NUMBER, defaultValue, min, max, meaning);
  }

  private static Setting size(String key, long defaultValue, long min, long max, String meaning) {
    return ranged(key, Kind.SIZE, defaultValue, min, max, meaning);
  }

  private static Setting duration(
      String key, long defaultValue, long min, long max, String meaning) {
    return ranged(key, Kind.DURATION, defaultValue, min, max, meaning);
  }

  private static Setting ranged(
      String key, Kind kind, long defaultValue, long min, long max, String meaning) {
    return add(new Setting(key, kind, Values.format(kind, defaultValue), min, max, meaning));
  }

  private static Setting add(Setting setting) {
    LIST.add(setting);
    return setting;
  }
}
