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
          "Where the node keeps everything. Created if absent.");
  public static final Setting NODE_ID =
      number(
          "node-id",
          0,
          0,
          65_535,
          "The node's number in its cluster, fixed when the data directory is created. 0: as it"
              + " was created; 1 for a new one.");
  public static final Setting SPLIT_KEYS =
      text(
          "split-keys",
          Kind.TEXT,
          "",
          "Keys at which a new cluster divides its data into shards, separated by commas. Matters"
              + " only when the cluster is founded. Empty: one shard, which is the fastest on most"
              + " machines.");
  public static final Setting SHARDS =
      number(
          "shards",
          0,
          0,
          256,
          "Deprecated, and has no effect: shards split as they grow. For several shards from the"
              + " start, use split-keys.");
  public static final Setting LISTEN =
      text("listen", Kind.ADDRESS, "127.0.0.1:7400", "Where clients call. Port 0: any free one.");
  public static final Setting ADVERTISE =
      text(
          "advertise",
          Kind.TEXT,
          "",
          "host:port that clients get as this node's address. Empty: the address of listen; if that"
              + " is 0.0.0.0, the host by which other nodes call it.");
  public static final Setting METRICS_LISTEN =
      text(
          "metrics-listen",
          Kind.ADDRESS,
          "127.0.0.1:7480",
          "HTTP address of /metrics, /livez, /servez and /readyz. It has no TLS, so use it only in"
              + " networks that you trust. The word off: none.");
  public static final Setting INSECURE =
      text(
          "insecure",
          Kind.SWITCH,
          "false",
          "Allows an address without TLS that other machines can reach. Anyone who reaches it"
              + " may read and change everything.");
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
          "Clients must show a certificate signed by one of these, PEM. Empty: any client may"
              + " call.");

  public static final Setting TLS_CLIENT_OPTIONAL =
      text(
          "tls.client-certificate-optional",
          Kind.SWITCH,
          "false",
          "With tls.client-ca, also lets in clients without a certificate, such as users with a"
              + " token. Needs access.file.");

  public static final Setting TLS_PEER_CA =
      text(
          "tls.peer-ca",
          Kind.PATH,
          "",
          "Nodes of a cluster show each other their tls.certificate. One of these must have"
              + " signed it, PEM. Needed with cluster.members and TLS.");

  public static final Setting TLS_PEER_NAMES =
      text(
          "tls.peer-names",
          Kind.TEXT,
          "",
          "A node's certificate must have one of these as its common or alternative name,"
              + " with commas between them. *.example.org stands for each host there. Empty: any name.");

  public static final Setting ACCESS_FILE =
      text(
          "access.file",
          Kind.PATH,
          "",
          "The file of users and their rights, the same on all nodes. Empty: every caller may do"
              + " everything.");

  public static final Setting CLUSTER_NAME =
      text(
          "cluster.name",
          Kind.TEXT,
          "",
          "Name of the cluster, the same on all of its nodes and on no others.");
  public static final Setting CLUSTER_MEMBERS =
      text(
          "cluster.members",
          Kind.TEXT,
          "",
          "The 1, 3 or 5 nodes that agree on the cluster's metadata and hold its shards at"
              + " first: node-id=host:peer-port/metadata-port, separated by commas. The same on all"
              + " nodes. Empty: a standalone node.");
  public static final Setting PEER_LISTEN =
      text(
          "peer-listen",
          Kind.TEXT,
          "",
          "host:port where other nodes call this one. Empty: as in cluster.members. One of"
              + " cluster.members may listen on 0.0.0.0.");
  public static final Setting ZONE =
      text(
          "cluster.zone",
          Kind.TEXT,
          "",
          "The node's failure domain, such as its rack or data centre. The replicas of"
              + " a shard are in different zones if there are enough. Empty: no zone.");
  public static final Setting DISTANT =
      text(
          "cluster.distant",
          Kind.SWITCH,
          "false",
          "Keeps this node in sync however slow its links are, so that every STRONG"
              + " write waits for it. For a replica at another site.");

  public static final Setting FAILURE_TIMEOUT =
      duration(
          "cluster.failure-timeout",
          1_000,
          200,
          600_000,
          "After this time without a word from a node, it is taken to have failed: others take"
              + " over what it leads."
              + " Up to 8 times as long for nodes with hundreds of shards.");
  public static final Setting LAG_TIMEOUT =
      duration(
          "replication.lag-timeout",
          1_000,
          100,
          600_000,
          "A replica whose disk is behind the leader's log for longer than this is no longer in"
              + " sync: STRONG writes stop waiting for it.");
  public static final Setting REPLICATION_IN_FLIGHT =
      size(
          "replication.max-in-flight",
          16 * MIB,
          MIB,
          GIB,
          "Bytes of the log that are sent to one replica before it acknowledges any of them,"
              + " divided among the shards of the node.");
  public static final Setting SNAPSHOT_RATE =
      size(
          "replication.snapshot-rate",
          64 * MIB,
          MIB,
          TIB,
          "Most bytes a second that a snapshot for another node may take.");

  public static final Setting MAX_KEY = size("limits.max-key", 64 * KIB, 1, MIB, "Largest key.");
  public static final Setting MAX_VALUE =
      size("limits.max-value", MIB, 1, 16 * MIB, "Largest value.");
  public static final Setting MAX_KEYS =
      number(
          "limits.max-keys",
          1_000,
          1,
          100_000,
          "Keys that one MultiGet or one transaction may name.");
  public static final Setting MAX_MESSAGE =
      size(
          "limits.max-message",
          4 * MIB,
          4 * KIB,
          64 * MIB,
          "Largest request, and largest answer of a MultiGet. Must hold one key and one value.");
  public static final Setting MAX_IN_FLIGHT =
      size(
          "limits.max-in-flight",
          64 * MIB,
          MIB,
          16 * GIB,
          "Bytes of requests being served and of answers being sent, over all clients. Beyond"
              + " it, requests are refused as OVERLOADED. A small heap lowers it.");
  public static final Setting MAX_UNAPPLIED =
      size(
          "limits.max-unapplied",
          64 * MIB,
          MIB,
          16 * GIB,
          "Memory for writes that are accepted and not yet applied to a store, for all shards"
              + " together. Beyond it, writes are refused as OVERLOADED. A small heap lowers it.");
  public static final Setting MAX_WAITING_READS =
      number(
          "limits.max-waiting-reads",
          100_000,
          1,
          10_000_000,
          "STRONG reads of a shard that may wait for a write to be committed.");
  public static final Setting MAX_SCANS =
      number("limits.max-scans", 64, 1, 10_000, "Scans that may be open at the same time.");
  public static final Setting SCAN_CHUNK =
      size("limits.scan-chunk", 64 * KIB, KIB, 4 * MIB, "Approximate size of a scan's messages.");
  public static final Setting MAX_CALLS =
      number(
          "limits.max-calls-per-connection",
          4_096,
          1,
          1_000_000,
          "Calls under way on one connection. The client's library holds back the others.");
  public static final Setting MAX_PIPELINED =
      size(
          "limits.max-pipelined",
          8 * MIB,
          64 * KIB,
          GIB,
          "Bytes of operations that may be unanswered on one pipelined stream. Beyond it, they"
              + " are refused as OVERLOADED.");
  public static final Setting MAX_SHARD_HISTOGRAMS =
      number(
          "limits.max-shard-histograms",
          32,
          0,
          100_000,
          "Shards whose metrics include histograms of their own, about 110 series each. Further"
              + " shards share those with the label shard=other.");

  public static final Setting MAX_SUBSCRIPTIONS =
      number(
          "feed.max-subscriptions",
          10_000,
          1,
          1_000_000,
          "Change feeds that may be open at the same time.");
  public static final Setting MAX_RANGES =
      number(
          "feed.max-ranges", 1_000, 1, 100_000, "Keys and ranges that one change feed may name.");
  public static final Setting MAX_UNSENT =
      size(
          "feed.max-unsent",
          64 * MIB,
          MIB,
          16 * GIB,
          "Bytes of messages that clients of change feeds have not taken yet. Beyond it, the"
              + " feed that was not read for the longest time is ended; its client continues where"
              + " it was.");
  public static final Setting SEGMENT_SIZE =
      size("log.segment-size", 64 * MIB, MIB, GIB, "Size of a log file, filled ahead of use.");
  public static final Setting MAX_RECORD =
      size(
          "log.max-record",
          4 * MIB,
          4 * KIB,
          LogRecord.MAX_BYTES,
          "Largest group of writes that is made durable as one. Must hold one key and one value.");
  public static final Setting RETENTION =
      size(
          "log.retention",
          GIB,
          0,
          TIB,
          "Bytes of the logs of all shards that are kept for change feeds, so that they can"
              + " continue at an older place. Given back when the disk has less than twice"
              + " log.disk-reserve free.");
  public static final Setting DISK_RESERVE =
      size(
          "log.disk-reserve",
          256 * MIB,
          0,
          TIB,
          "With less free space than this, puts are refused as DISK_FULL."
              + " Deletes are accepted until a quarter of it is left.");
  public static final Setting MAX_UNSYNCED =
      number(
          "log.max-unsynced-records",
          8,
          1,
          1_024,
          "Groups of writes that the log has taken and that are not on disk yet. Beyond it,"
              + " writes gather for the next group.");
  public static final Setting SYNC_TOGETHER =
      number(
          "log.sync-together",
          5,
          2,
          10_000,
          "Deprecated, and has no effect: one sync always serves all shards.");
  public static final Setting SLOW_SYNC =
      duration(
          "log.slow-sync",
          5_000,
          10,
          600_000,
          "A sync to disk that takes longer is reported as a problem while it lasts.");
  public static final Setting RETRY_WINDOW =
      number(
          "retry-window",
          100_000,
          1,
          10_000_000,
          "Writes with an id that are remembered, to recognise one that is sent again. Divided"
              + " among the shards of the node, and at least 10,000 for each if the heap allows.");

  public static final Setting RETRY_WINDOW_BYTES =
      size(
          "retry-window-bytes",
          64 * MIB,
          MIB,
          TIB,
          "Bytes of a shard's log that are kept only for the retry window, so that it survives"
              + " a restart. All shards together keep at most this or log.retention.");

  public static final Setting BLOCK_CACHE =
      size(
          "storage.block-cache",
          0,
          0,
          TIB,
          "Memory for data read from files, for all shards. 0: a quarter of the memory of the"
              + " machine or container, less if that does not fit, and at most four times a Java"
              + " heap below 768MiB.");
  public static final Setting WRITE_BUFFER =
      size(
          "storage.write-buffer",
          32 * MIB,
          64 * KIB,
          GIB,
          "Memory of one shard for data that is not in files yet. When it is full, it is"
              + " written to a file.");
  public static final Setting WRITE_MEMORY =
      size(
          "storage.write-memory",
          0,
          0,
          TIB,
          "Memory of all shards for data that is not in files yet. Beyond it, files are written"
              + " early. 0: an eighth of the memory of the machine or container, at most 256MiB;"
              + " a sixteenth below 768MiB.");
  public static final Setting FLUSH_AFTER =
      size(
          "storage.flush-after",
          128 * MIB,
          MIB,
          TIB,
          "Flush the store after this much log. A restart after a crash replays about as much.");
  public static final Setting SCRUB_EVERY =
      duration(
          "storage.scrub-every",
          7 * 86_400_000L,
          0,
          366 * 86_400_000L,
          "Read all files of each shard this often, to find damage. 0s: never.");
  public static final Setting SCRUB_RATE =
      size("storage.scrub-rate", 16 * MIB, 1 << 10, TIB, "Bytes a second that the scrub reads.");
  public static final Setting READ_THREADS =
      number("storage.read-threads", 4, 1, 256, "Threads for reads that must go to the disk.");

  public static final Setting SLOW_CALL =
      duration(
          "slow-call",
          1_000,
          0,
          3_600_000,
          "Log calls that take this long, at most one a second. 0s: none.");
  public static final Setting DRAIN_TIMEOUT =
      duration(
          "drain-timeout",
          5_000,
          0,
          600_000,
          "Longest time that a stop waits for new leaders, running calls and the stores."
              + " Then the node cuts off the rest and ends.");

  /** All settings, in the order of the documentation. */
  public static final List<Setting> ALL = Collections.unmodifiableList(LIST);

  private Settings() {}

  private static Setting text(String key, Kind kind, String defaultText, String meaning) {
    return add(new Setting(key, kind, defaultText, 0, 0, meaning));
  }

  private static Setting number(String key, long normal, long min, long max, String meaning) {
    return ranged(key, Kind.NUMBER, normal, min, max, meaning);
  }

  private static Setting size(String key, long normal, long min, long max, String meaning) {
    return ranged(key, Kind.SIZE, normal, min, max, meaning);
  }

  private static Setting duration(String key, long normal, long min, long max, String meaning) {
    return ranged(key, Kind.DURATION, normal, min, max, meaning);
  }

  private static Setting ranged(
      String key, Kind kind, long normal, long min, long max, String meaning) {
    return add(new Setting(key, kind, Values.format(kind, normal), min, max, meaning));
  }

  private static Setting add(Setting setting) {
    LIST.add(setting);
    return setting;
  }
}
