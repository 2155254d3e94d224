package io.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses one of several programs, for example the one that runs a job:
 *
 * <pre>{@code
 * Election election = store.election("jobs/leader", "worker-3", ofSeconds(10), lock -> lead(lock));
 * }</pre>
 *
 * <p>Each candidate waits for the same {@link Lock} on a thread of its own. The one that gets it is
 * elected, and its function is called on that thread. It leads until the function returns or
 * throws; then another candidate is elected, and this one waits for the lock again. If the lock is
 * lost meanwhile, the thread is interrupted: stop then, because somebody else may lead already.
 */
public final class Election implements AutoCloseable {
  private static final Duration REST = Duration.ofMillis(100);

  private final ClientState state;
  private final CairnClient client;
  private final byte[] key;
  private final String candidate;
  private final Duration ttl;
  private final Consumer<Lock> leads;
  private final Thread thread;
  private volatile @Nullable Lock lock;
  private volatile boolean closed;

  private Election(
      ClientState state,
      CairnClient client,
      byte[] key,
      String candidate,
      Duration ttl,
      Consumer<Lock> leads) {
    this.state = state;
    this.client = client;
    this.key = key;
    this.candidate = candidate;
    this.ttl = ttl;
    this.leads = leads;
    thread = new Thread(this::run, "cairn-election");
    thread.setDaemon(true);
  }

  static Election begin(
      ClientState state,
      CairnClient client,
      byte[] key,
      String candidate,
      Duration ttl,
      Consumer<Lock> leads) {
    WriteOption.expireAfter(ttl); // rejects an invalid ttl on the caller's thread
    Election election = new Election(state, client, key, candidate, ttl, leads);
    election.thread.start();
    return election;
  }

  private void run() {
    while (!closed && !state.isClosed()) {
      try (Lock won = Lock.acquireOrNull(state, client, key, candidate, ttl, null)) {
        if (won != null) {
          lock = won;
          var unused = won.whenLost().thenRun(thread::interrupt); // it does not fail
          leads.accept(won);
        }
      } catch (CairnException noNode) {
        rest();
      } catch (RuntimeException failure) {
        thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        rest();
      } finally {
        lock = null;
      }
      Thread.interrupted(); // clears an interrupt that was meant for the function
    }
  }

  private void rest() {
    try {
      Thread.sleep(REST.toMillis());
    } catch (InterruptedException closedMeanwhile) {
      // The loop in run() checks whether the election was closed.
    }
  }

  /** True while this candidate leads. See {@link Lock#isHeld} for what it means. */
  public boolean isLeader() {
    Lock won = lock;
    return won != null && won.isHeld();
  }

  /** Asks the cluster who leads. Returns the candidate's name, or null if nobody does. */
  public @Nullable String leaderOrNull() {
    VersionedValue holder = client.get(key, ConsistencyLevel.STRONG);
    if (holder == null) {
      return null;
    }
    String text = new String(holder.value(), UTF_8);
    int end = text.lastIndexOf(' ');
    return end < 0 ? text : text.substring(0, end);
  }

  /**
   * Withdraws this candidate. If this candidate leads, its thread is interrupted, and this method
   * waits until its callback has returned.
   */
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    try {
      if (Thread.currentThread() != thread) {
        thread.join();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
