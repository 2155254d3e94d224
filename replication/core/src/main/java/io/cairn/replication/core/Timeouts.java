package io.cairn.replication.core;

/**
 * The intervals and timeouts of failure detection and of the controller, in ticks of 50 ms. The
 * relations between them are checked when the class is loaded.
 *
 * <p>The <i>controller</i> is the leader of the metadata quorum, a Raft group, and a
 * <i>campaign</i> is a Raft election that a member starts in order to replace it. <i>Placement</i>
 * is the part of the controller that decides which nodes hold and lead each shard. It normally
 * <i>spreads</i> the leaders over the nodes. Under load it may <i>gather</i> them on one node,
 * which is faster until that node is short of CPU.
 *
 * @param failureTicks the silence after which a process counts as failed
 * @param hintTicks the shorter timeout for a process that another node has reported as unreachable.
 *     Such a report is called a hint.
 * @param planTicks the time between two placement plans. The waiting periods of placement are
 *     multiples of this, so that the simulator can shorten them all together.
 */
public record Timeouts(int failureTicks, int hintTicks, int planTicks) {
  public static final int TICK_MILLIS = 50;

  private static final int SECOND = 1_000 / TICK_MILLIS;

  // Heartbeats

  /** The period of heartbeats to and from the controller, and of the probes of a link. */
  public static final int HEARTBEAT_TICKS = 2;

  /** The other members get fewer heartbeats, which they need only to replace the controller. */
  public static final int HEARTBEAT_TO_ALL_TICKS = SECOND / 2;

  /** The usual {@link #hintTicks}, which leaves time for a heartbeat in transit to arrive. */
  private static final int HINT_TICKS = 4;

  /**
   * A node that reports outdated metadata for this long is stuck, rather than just lagging behind
   * Raft.
   */
  public static final int BEHIND_TICKS = 2 * SECOND;

  /**
   * How long a node believes a heartbeat whose sender says that it is the controller, even if the
   * node's own Raft member names another controller.
   */
  public static final int GOSSIP_TICKS = 2 * SECOND;

  /**
   * The minimum time between two campaigns for the same reason, so that the first Raft election can
   * finish.
   */
  public static final int CAMPAIGN_AGAIN_TICKS = 3 * SECOND;

  /** The disk of a node that has been silent for this long is not compared with the others. */
  public static final int DISK_REPORT_EXPIRY_TICKS = 3 * SECOND;

  /**
   * How long proposals to change a shard's in-sync replicas (its ISR) wait for the answer to
   * earlier proposals. Those that wait together form a batch.
   */
  public static final int ISR_BATCH_TICKS = 5;

  // Links

  /** Each node sends the report about its links to all others at least this often. */
  public static final int REPORT_TICKS = SECOND / 2;

  /** After this time without a new report, the last one no longer proves that a link works. */
  public static final int REPORT_OVERDUE_TICKS = REPORT_TICKS * 3 / 2;

  /** A report is forgotten after several in a row have failed to come. */
  public static final int REPORT_EXPIRY_TICKS = 4 * REPORT_TICKS;

  /** The shortest silence of a peer's probes that counts as a broken link. */
  public static final int UNHEARD_TICKS = 2 * SECOND;

  /** The period of the checks of the others' client ports, each of which opens a connection. */
  public static final int CLIENT_PORT_TICKS = SECOND;

  public static final int CLIENT_PORT_AT_REST_TICKS = 3 * SECOND;

  /** A check of a client port waits long enough for TCP to repeat a lost SYN. */
  public static final int CLIENT_PORT_WAIT_MILLIS = 1_200;

  // Health probes

  /**
   * The grace period before lost contact fails a health probe. Without it, each failover would fail
   * the probes of all nodes.
   */
  public static final int CONTACT_GRACE_TICKS = 2 * SECOND;

  /**
   * A replica counts as keeping up with its leader if it has had all committed writes at some
   * moment within this time.
   */
  public static final int FRESH_TICKS = 20 * SECOND;

  // Idle shards and nodes, which are said to rest

  /** An idle shard slows its heartbeat rounds down to this period. */
  public static final int SHARD_REST_TICKS = 5 * SECOND;

  /** A node without work or news for this long slows its timers down. */
  public static final int NODE_REST_TICKS = 6 * SECOND;

  /**
   * A node whose failure timeout or lag timeout is shorter never slows its timers, because it needs
   * each tick on time.
   */
  public static final int MIN_TIMEOUT_TO_REST_TICKS = SECOND;

  // Upgrades

  /**
   * The delay between an upgrade and the automatic rise of the feature level. Until then, an
   * operator can still go back to the older version.
   */
  public static final int LEVEL_RISE_TICKS = 24 * 3_600 * SECOND;

  /** A proposal to raise the feature level is repeated if it has had no effect by then. */
  public static final int LEVEL_AGAIN_TICKS = 5 * SECOND;

  // Placement

  /** The default of {@code repair-after}, which outlasts the reboot of a machine. */
  public static final int REPAIR_AFTER_TICKS = 600 * SECOND;

  /** The default of {@code merge-after}. */
  public static final int MERGE_AFTER_TICKS = 3_600 * SECOND;

  /**
   * A change feed may begin with a copy of a shard's entries, and the shard must not be merged
   * meanwhile. The copy counts as under way for this long after a node has last reported it.
   */
  public static final int FEED_COPY_TICKS = 5 * SECOND;

  // The waiting periods of placement, in multiples of planTicks. The methods that return them, such
  // as settleTicks(), explain each.
  private static final int SETTLE_PLANS = 10;
  private static final int BALANCED_PLANS = 120;
  private static final int STRAIN_PLANS = 10;
  private static final int NOTICE_PLANS = 30;
  private static final int COOL_DOWN_PLANS = 3_600;

  static {
    below(HEARTBEAT_TICKS, HINT_TICKS, "a heartbeat can refute a hint");
    below(HEARTBEAT_TICKS, GOSSIP_TICKS, "gossip lasts from one heartbeat to the next");
    below(2 * HEARTBEAT_TO_ALL_TICKS, DISK_REPORT_EXPIRY_TICKS, "members compare all disks");
    // A node at rest probes only with its reports, and sleeps for a heartbeat's period at a time.
    below(REPORT_TICKS + HEARTBEAT_TICKS, REPORT_OVERDUE_TICKS, "a resting node is not overdue");
    below(REPORT_OVERDUE_TICKS, REPORT_EXPIRY_TICKS, "a report is doubted before it is forgotten");
    below(2 * REPORT_TICKS, UNHEARD_TICKS, "a resting node is heard");
    below(HEARTBEAT_TICKS, MIN_TIMEOUT_TO_REST_TICKS / 2, "a sleep at rest is not a pause");
    below(SHARD_REST_TICKS, NODE_REST_TICKS, "a node rests only after its shards do");
    below(3 * SHARD_REST_TICKS, FRESH_TICKS, "a resting shard confirms its data in three rounds");
    below(STRAIN_PLANS, NOTICE_PLANS, "a node that is too small is noticed before leaders gather");
    below(SETTLE_PLANS, BALANCED_PLANS, "balancing moves a leader less often than failures may");
    below(BALANCED_PLANS, COOL_DOWN_PLANS, "leaders have spread before they gather again");
  }

  public Timeouts {
    below(0, hintTicks, "a hint leaves some time");
    below(hintTicks, failureTicks + 1, "a hint never delays a failover");
    below(0, planTicks, "plans take time");
  }

  /** Returns the timeouts of a node with this {@code cluster.failure-timeout}. */
  public static Timeouts of(int failureTicks) {
    return new Timeouts(failureTicks, Math.min(HINT_TICKS, failureTicks), SECOND);
  }

  private static void below(int shorter, int longer, String reason) {
    Invariant.check(shorter < longer, reason, shorter, longer);
  }

  public static long nanos(long ticks) {
    return ticks * TICK_MILLIS * 1_000_000;
  }

  /**
   * Returns how long after the controller's last heartbeat a node still counts as in contact with
   * it. This outlasts a failover of the controller.
   */
  public static int controllerHeardTicks(int failureTicks) {
    return Math.max(3 * SECOND, 3 * failureTicks);
  }

  /**
   * Returns how long no leader is moved for balance after an election, a failure or a split,
   * because clients have just waited.
   */
  public int settleTicks() {
    return SETTLE_PLANS * planTicks;
  }

  /** Returns how long a leader stays where it was moved for balance; replicas may still move. */
  public int balancedTicks() {
    return BALANCED_PLANS * planTicks;
  }

  /**
   * Returns how long a leader must be short of CPU before leaderships are spread. A shorter
   * shortage may come from a compaction or the JIT compiler.
   */
  public int strainTicks() {
    return STRAIN_PLANS * planTicks;
  }

  /** Returns how long the cluster must be under load before leaderships are moved to one node. */
  public int noticeTicks() {
    return NOTICE_PLANS * planTicks;
  }

  /**
   * Returns how long the load must stay low before leaders that had to spread gather again. Peaks
   * that come every hour then leave them spread.
   */
  public int coolDownTicks() {
    return COOL_DOWN_PLANS * planTicks;
  }
}
