package io.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.Failure;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Chooses one of several programs, for example the one that runs a job:
 *
 * <pre>{@code
 * Election election = store.election("jobs/leader", "worker-3", ofSeconds(10), lock -> lead(lock));
 * }</pre>
 *
 * <p>Each candidate waits for the same {@link Lock} on a thread of its own. The one that gets it is
 * elected, and its function is called on that thread. It leads until the function returns or
 * throws. It then rests for half a second, and waits for the lock again, behind the other
 * candidates. If the lock is lost or the client is closed meanwhile, the thread is interrupted:
 * stop then, because somebody else may lead already.
 *
 * <p>An exception of the function goes to the thread's {@linkplain
 * Thread#getUncaughtExceptionHandler handler of uncaught exceptions}. So does a refusal of the lock
 * that waiting will not mend, such as a full disk; an {@link InvalidRequestException} also ends the
 * candidacy. While no node answers, the candidate logs one warning and keeps trying.
 */
public final class Election implements AutoCloseable {
  /** Keeps a function that fails at once from running in a tight loop. */
  private static final Duration REST = Duration.ofMillis(500);

  private final ClientState state;
  private final CairnClient client;
  private final byte[] key;
  private final String candidate;
  private final Duration ttl;

  /** The user's function, which runs while this candidate leads. */
  private final Consumer<Lock> leads;

  private final Candidate thread = new Candidate();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  /** The lock of the current term; null while this candidate does not lead. */
  private volatile @Nullable Lock lock; // written under the lock of ended

  private volatile boolean closed;

  /** The thread that waits for the lock, and runs the function. */
  final class Candidate extends Thread {
    private final OpenResources.Resource resource = Election.this::withdraw;

    private Candidate() {
      super("cairn-election");
      setDaemon(true);
    }

    boolean isAtWork() {
      return !ended.isDone();
    }

    @Override
    public void run() {
      try {
        campaign();
      } finally {
        state.openResources().remove(resource);
        ended.complete(true);
      }
    }
  }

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
    this.candidate = Objects.requireNonNull(candidate, "candidate");
    this.ttl = ttl;
    this.leads = Objects.requireNonNull(leads, "leads");
  }

  static Election begin(
      ClientState state,
      CairnClient client,
      byte[] key,
      String candidate,
      Duration ttl,
      Consumer<Lock> leads) {
    WriteOption.expireAfter(ttl); // rejects an invalid ttl on the caller's thread
    if (key.length == 0) {
      throw CairnException.of(Failure.KEY_EMPTY, "The name of an election must not be empty.");
    }
    Election election = new Election(state, client, key.clone(), candidate, ttl, leads);
    state.openResources().add(election.thread.resource);
    election.thread.start();
    return election;
  }

  private void campaign() {
    String lastRefusal = null; // a refusal that repeats is reported once
    while (!isOver()) {
      try (Lock won = new LockWait(state, key, candidate, ttl, null).acquireOrNull()) {
        lastRefusal = null;
        lead(Objects.requireNonNull(won));
      } catch (InvalidRequestException invalid) {
        report(invalid);
        return;
      } catch (RuntimeException refused) {
        String refusal = refused instanceof CairnException known ? known.reason().name() : "other";
        if (refusal.equals(Failure.CLIENT_CLOSED.name())) {
          return;
        }
        if (!isOver() && !refusal.equals(lastRefusal)) {
          onRefused(refused);
        }
        lastRefusal = refusal;
      }
      Thread.interrupted(); // clears an interrupt that was meant for the function
      if (!isOver()) {
        rest();
      }
    }
  }

  private boolean isOver() {
    return closed || state.isClosed();
  }

  private void lead(Lock won) {
    lock = won;
    try {
      var _ = won.whenLost().thenRun(() -> interruptTerm(won)); // it does not fail
      leads.accept(won);
    } catch (Throwable failure) {
      boolean wasToldToStop = isOver() || !won.isHeld();
      if (!wasToldToStop || !isInterruption(failure)) {
        report(failure);
      }
    } finally {
      synchronized (ended) {
        lock = null;
      }
    }
  }

  /**
   * Interrupts the function after its lock was lost. Does nothing if that term is already over,
   * because the interrupt would hit the next term.
   */
  private void interruptTerm(Lock won) {
    synchronized (ended) {
      if (won.equals(lock) && !closed) {
        thread.interrupt();
      }
    }
  }

  private static boolean isInterruption(Throwable failure) {
    return failure instanceof InterruptedException
        || failure.getCause() instanceof InterruptedException
        || (failure instanceof CairnException known
            && (known.reason() == Failure.CANCELLED || known.reason() == Failure.CLIENT_CLOSED));
  }

  private void onRefused(RuntimeException refused) {
    if (refused instanceof UnavailableException || refused instanceof OutcomeUnknownException) {
      LoggerFactory.getLogger(Election.class)
          .warn("Candidate {} cannot ask for its lock now: {}", candidate, refused.getMessage());
    } else {
      report(refused);
    }
  }

  private void report(Throwable failure) {
    thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
  }

  private void rest() {
    try {
      Thread.sleep(REST.toMillis());
    } catch (InterruptedException closedMeanwhile) {
      // The loop in campaign() checks whether the election was closed.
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
   * waits until its function has returned and the lock is released. An interrupt ends that wait.
   */
  @Override
  public void close() {
    try {
      if (!withdraw().isDone() && state.callbacks().mayBlock()) {
        thread.join();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Ends the candidacy. The future completes when the candidate's thread has finished, or at once
   * if that thread is the caller.
   */
  private CompletableFuture<?> withdraw() {
    closed = true;
    thread.interrupt();
    return thread.equals(Thread.currentThread()) ? OpenResources.DONE : ended;
  }
}
