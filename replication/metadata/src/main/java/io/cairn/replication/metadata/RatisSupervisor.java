package io.cairn.replication.metadata;

import io.cairn.replication.metadata.RatisOptions.Peer;
import java.io.IOException;
import java.nio.channels.OverlappingFileLockException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Apache Ratis, which runs this node's member of the metadata quorum, running. It checks and
 * repairs the member's files, and starts Ratis on them. It starts Ratis again when a full disk has
 * free space again, when another member's address has changed, when the cluster gets its random id,
 * when an election has failed for good, and after it has rewritten damaged files. Each start begins
 * a new <i>run</i>, with its own {@link RatisMember} and state machine.
 *
 * <p>The <i>owner</i> is a listener that receives the events of all runs, such as new metadata or a
 * new leader. {@code onStopped} reaches the owner only if the member cannot run again by itself.
 */
final class RatisSupervisor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RatisSupervisor.class);
  private static final long RESTART_MILLIS = 1_000;

  static {
    // Keeps Ratis from ending the process if its port is taken, and then restores the JVM's default
    // exception handler, which Ratis replaces.
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    Thread.setDefaultUncaughtExceptionHandler(handler);
  }

  private final RatisOptions options;
  private final Predicate<@Nullable Throwable> stoppedByFullDisk;
  private final AtomicLong callIds;
  private final MetadataStateMachine.Owner owner;

  /**
   * Cairn's checksummed record of the member's term and of the last index that it may have
   * acknowledged. A start compares Ratis' files with it.
   */
  private final RaftHardState hardState;

  private final ClientId clientId = ClientId.randomId();
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, daemon("cairn-metadata-timer"));

  /**
   * The members' addresses as this node knows them. Those in Raft's configuration may be out of
   * date.
   */
  private final Map<Integer, Peer> addresses = new HashMap<>(); // guarded by this

  /** Null before the start, and while a full disk keeps the member from running. */
  private volatile @Nullable RatisMember member;

  private volatile @Nullable Consumer<String> damageListener;
  private volatile @Nullable Runnable removedListener;
  private volatile boolean closing;
  private volatile boolean standsAside;

  /** The options with the cluster's random id, once it is known. */
  private volatile RatisOptions currentOptions;

  /** True if the member starts as one that waits to be added, rather than as a founder. */
  private boolean joining; // guarded by this

  /** The state machine and the folder of {@link #member}, or of the last member that ran. */
  private volatile @Nullable MemberRun run;

  /**
   * @param stoppedByFullDisk decides from a failure whether only a full disk stopped the member
   * @param callIds ascending ids of this node's calls, the same for all runs
   */
  RatisSupervisor(
      RatisOptions options,
      Predicate<@Nullable Throwable> stoppedByFullDisk,
      AtomicLong callIds,
      MetadataStateMachine.Owner owner) {
    this.options = options;
    currentOptions = options;
    this.stoppedByFullDisk = stoppedByFullDisk;
    this.callIds = callIds;
    this.owner = owner;
    hardState = new RaftHardState(options.directory());
    options.founders().forEach(founder -> addresses.put(founder.nodeId(), founder));
  }

  static ThreadFactory daemon(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /**
   * Sets the listener that gets the findings if the files have lost a vote or an acknowledged
   * change, so that the member does not start. Without a listener, such a start throws.
   */
  void whenDamaged(Consumer<String> listener) {
    damageListener = listener;
  }

  /**
   * Sets the listener to call, instead of the owner, if Ratis stops this member without a cause.
   */
  void whenRemoved(Runnable listener) {
    removedListener = listener;
  }

  /** The running member, or null. */
  @Nullable RatisMember memberOrNull() {
    return member;
  }

  boolean isFullDisk(@Nullable Throwable failure) {
    return stoppedByFullDisk.test(failure);
  }

  boolean standsAside() {
    return standsAside;
  }

  /**
   * Sets whether this member <i>stands aside</i>, because its disk or its links are bad. It then
   * does not campaign, and if it leads, it asks another member to take over.
   */
  void standAside(boolean aside) {
    if (standsAside != aside) {
      standsAside = aside;
      RatisMember running = member;
      if (running != null) {
        running.maybeHandOver();
      }
    }
  }

  // Starting

  /**
   * @param joins true if the member waits until the controller adds it
   * @throws IOException if its directory cannot be used or its port is taken; the message is for
   *     people
   */
  synchronized void start(boolean joins) throws IOException {
    if (closing) {
      return;
    }
    stop();
    joining = joins;
    RatisOptions used = currentOptions;
    try {
      if (!prepare(MemberFolder.of(used))) {
        return;
      }
      MemberRun begun = new MemberRun(MemberFolder.of(used), hardState, owner, this::onStopped);
      RatisMember started =
          new RatisMember(
              joining ? used.joining() : used.at(addresses),
              addresses.values(),
              clientId,
              callIds,
              this::standsAside,
              begun.machine);
      try {
        started.start(timer, () -> later(this::restart, 0));
      } catch (IOException | RuntimeException e) {
        begun.ended.set(true);
        started.close();
        throw e;
      }
      member = started;
      run = begun;
    } catch (IOException | RuntimeException e) {
      if (isPortTaken(e) || !isFullDisk(e)) {
        throw new IOException(notStarted(e), e);
      }
      LOG.warn("{}; it waits for free space", notStarted(e));
      later(this::restart, RESTART_MILLIS);
    }
  }

  /** Repairs the files. Returns false, and leaves them as they are, if that is impossible. */
  private boolean prepare(MemberFolder folder) throws IOException {
    folder.checkUnused();
    // The folder's name follows from the cluster's name at first, and later from its random id.
    folder.takeOver(MemberFolder.of(options));
    // The files are "whole" if they still have all that this member has acknowledged.
    MemberInspection files = new MemberInspection(folder);
    if (!files.isWhole()) {
      files = new MemberInspection(folder); // a read may fail only once
    }
    String damage = String.join("; ", files.findings());
    Consumer<String> listener = damageListener;
    if (files.isWhole()) {
      files.prepare(options.self().nodeId(), hardState);
      if (files.hasPromises() && !damage.isEmpty()) {
        LOG.warn(
            "the metadata quorum's files are repaired, and no agreed change is lost: {}", damage);
      }
    } else if (listener == null) {
      throw new IOException(damage + ". " + QuorumFiles.CURE);
    } else if (isFullDisk(null)) {
      later(this::restart, RESTART_MILLIS);
    } else {
      listener.accept(damage);
    }
    return files.isWhole();
  }

  private String notStarted(Throwable failure) {
    Throwable cause = innermost(failure);
    String where =
        isPortTaken(failure)
            ? "cannot listen on " + options.self().host() + ":" + options.self().port()
            : "cannot be started in " + options.directory();
    String why =
        cause instanceof OverlappingFileLockException ? "it is in use" : cause.getMessage();
    String cure =
        isPortTaken(failure)
            ? ". Stop what uses the port, or choose another metadata port in cluster.members"
            : "";
    return "the metadata quorum " + where + ": " + (why == null ? cause.toString() : why) + cure;
  }

  /** True if the port is taken. Ratis tries to end the process only then. */
  private static boolean isPortTaken(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ExitUtils.ExitException) {
        return true;
      }
    }
    return false;
  }

  static Throwable innermost(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  // Starting again

  /**
   * Reads all files of the running member, and returns a sentence for each damaged one. After
   * damage it writes the files anew, and restarts the member. Blocks.
   */
  List<String> check() throws IOException {
    MemberRun current = run;
    if (member == null || current == null || closing) {
      throw new IOException("its part in the metadata quorum does not run");
    }
    List<String> findings = current.findings();

    if (!findings.isEmpty()) {
      rewrite(current);
    }
    return findings;
  }

  /**
   * Repairs damaged files: stops Ratis, saves the metadata in memory as a snapshot, and restarts.
   */
  private synchronized void rewrite(MemberRun current) {
    RatisMember running = member;
    if (running != null && !current.ended.get()) {
      boolean leadsAlone = running.isReadyLeader() && running.members().size() == 1;
      stop();
      try { // memory has what the files have lost
        long lastIndex = current.machine.takeSnapshot();
        // The only member of a quorum has acknowledged only the changes that it has applied, and
        // the snapshot has those. So the next start need not demand any later entry of the log.
        if (leadsAlone) {
          hardState.noteFsynced(lastIndex);
        }
        hardState.rewrite();
      } catch (IOException e) {
        LOG.warn("the metadata in memory cannot be saved: {}", e.toString());
      }
      restart();
    }
  }

  private synchronized void restart() {
    stop();
    if (isFullDisk(null)) { // each failed start of Ratis would leave a thread behind
      later(this::restart, RESTART_MILLIS);
      return;
    }
    try {
      start(joining);
      if (member != null) {
        LOG.info("this node takes part in the metadata quorum again");
      }
    } catch (IOException e) {
      onStopped(e);
    }
  }

  /**
   * Names the Raft group after the cluster's random id from now on, instead of after its name. A
   * running member is restarted for that, and keeps its log and its vote.
   */
  void useId(String randomId) {
    if (!randomId.equals(currentOptions.cluster())) {
      currentOptions = options.inCluster(randomId);
      later(this::maybeChangeGroup, 0);
    }
  }

  private synchronized void maybeChangeGroup() {
    MemberRun current = run;
    if (member != null
        && current != null
        && !current.folder.equals(MemberFolder.of(currentOptions))) {
      LOG.info("the cluster has an id now: restarting this node's part in the metadata quorum");
      restart();
    }
  }

  /** Restarts Ratis if a member's address has changed, because Ratis keeps using the old one. */
  void onFound(Peer found) {
    later(() -> maybeRestart(found), 0); // a restart is slow and must not block the caller
  }

  private synchronized void maybeRestart(Peer found) {
    addresses.put(found.nodeId(), found);
    RatisMember running = member;
    MemberRun current = run;
    if (running != null && current != null && !running.calls(found)) {
      LOG.info(
          "node {} of the metadata quorum is now at {}:{}: restarting this node's part in it",
          found.nodeId(),
          found.host(),
          found.port());
      restart();
    }
  }

  /**
   * Called when the {@link RatisMember} has stopped. Must not close it, because closing may wait
   * for this thread.
   */
  private void onStopped(@Nullable Throwable cause) {
    if (closing) {
      return;
    }
    if (isFullDisk(cause)) {
      if (member != null) {
        LOG.warn(
            "the disk of {} is full: this node takes no part in the metadata quorum until there is"
                + " free space",
            options.directory(),
            cause);
      }
      later(this::restart, RESTART_MILLIS);
      return;
    }
    Runnable listener = removedListener;
    if (cause == null && listener != null) {
      listener.run();
    } else {
      owner.onStopped(cause);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the tasks handle their failures
  void later(Runnable task, long millis) {
    try {
      timer.schedule(() -> runOrStop(task), millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the member of the metadata quorum is being closed");
    }
  }

  /**
   * Runs a task, and reports the member as stopped if it throws. Otherwise a restart that ends
   * halfway would leave the node without its member, and nobody would know.
   */
  private void runOrStop(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error failed) {
      if (!closing) {
        owner.onStopped(failed);
      }
    }
  }

  // Stopping

  /** Stops the member if it runs, and sets its quorum data aside. */
  synchronized void discard() throws IOException {
    joining = true; // a restart that is due must not found a quorum
    stop();
    MemberFolder.of(currentOptions).discard();
    hardState.reset(RaftHardState.Mark.NONE, null);
  }

  private void stop() {
    RatisMember running = member;
    MemberRun current = run;
    if (running != null && current != null) {
      current.ended.set(true);
      member = null;
      running.close();
    }
  }

  @Override
  public void close() {
    closing = true;
    synchronized (this) {
      // Only now: a restart that is interrupted leaves Ratis with its folder locked.
      timer.shutdownNow();
      RatisMember running = member;
      if (running != null) {
        running.close();
      }
    }
  }
}
