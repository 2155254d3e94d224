package io.cairn.node.kv.commit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.v1.LockWait;
import io.cairn.v1.PutRequest;
import io.cairn.v1.WriteId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the queue of one lock with model clients, on a clock that the test moves. */
class LockQueueTest {
  private static final long TTL_MILLIS = 60_000;

  private long nowNanos;
  private LockQueue queue = new LockQueue(0);
  private boolean leads = true;

  /** The puts that clients have sent, and that arrive at the next {@link #settle}. */
  private final Queue<Put> network = new ArrayDeque<>();

  private final List<Client> turns = new ArrayList<>();
  private final Client outsider = new Client();
  private @Nullable Client holder = outsider;
  private int calls;
  private int fsyncs;

  /** The longest chain of runs that caused each other. In a node, such runs nest on one stack. */
  private int longestChain;

  private final class Client {
    final ByteString value = ByteString.copyFromUtf8(toString());
    long ticket;
    long giveUpNanos = MILLISECONDS.toNanos(Integer.MAX_VALUE);
    boolean isSilent;
    boolean isDisconnected;
    boolean isOld;

    Client ask(int attempt) {
      PutRequest.Builder put =
          PutRequest.newBuilder()
              .setValue(value)
              .setTtlMillis(TTL_MILLIS)
              .setWriteId(WriteId.newBuilder().setAttempt(attempt));
      int millis = (int) NANOSECONDS.toMillis(giveUpNanos - nowNanos);
      if (isOld) {
        put.setAwaitDeleteMillis(250);
      } else {
        put.setLockWait(LockWait.newBuilder().setMillis(millis).setTicket(ticket));
      }
      if (!isSilent && millis > 0) {
        network.add(new Put(this, put.build()));
      }
      return this;
    }
  }

  private final class Put extends WaitingPut {
    final Client client;

    Put(Client client, PutRequest request) {
      super(request, nowNanos, Long.MAX_VALUE);
      this.client = client;
    }

    @Override
    boolean isGone() {
      return client.isDisconnected;
    }

    @Override
    boolean isAtLeader() {
      return leads;
    }

    @Override
    void run(boolean mayWrite) {
      if (isGone() || !leads) {
        queue.onFailed(this);
      } else if (isRetry && client.equals(holder)) {
        queue.onTaken(this, nowNanos);
      } else if (mayWrite && holder == null) {
        fsyncs++;
        holder = client;
        turns.add(client);
        queue.onTaken(this, nowNanos);
      } else if (!queue.onRefused(this, MILLISECONDS.toNanos(TTL_MILLIS), nowNanos)) {
        client.ticket = ticket;
        client.ask(1);
      }
    }
  }

  private void settle() {
    do {
      runAll();
      Put put = network.poll();
      if (put != null) {
        calls++;
        queue.onPut(put, 1 + NANOSECONDS.toMicros(nowNanos));
        runAll();
      }
    } while (!network.isEmpty());
  }

  private void runAll() {
    int chain = 0;
    for (var runs = queue.takeRuns(); !runs.isEmpty(); runs = queue.takeRuns()) {
      longestChain = Math.max(longestChain, ++chain);
      runs.forEach(run -> run.put().run(run.mayWrite()));
    }
  }

  private void pass(int millis) {
    for (int i = 0; i < millis; i++) {
      nowNanos += MILLISECONDS.toNanos(1);
      if (NANOSECONDS.toMillis(nowNanos) % 20 == 0) {
        queue.onTick(nowNanos);
        settle();
      }
    }
  }

  private List<Client> join(int count) {
    List<Client> clients = IntStream.range(0, count).mapToObj(_ -> new Client().ask(1)).toList();
    settle();
    return clients;
  }

  /** Releases the lock, up to the moment at which its holder gets the answer. */
  private void delete() {
    calls++;
    holder = null;
    queue.onReleasing(nowNanos);
    List<LockQueue.Run> behind = queue.takeRuns();
    fsyncs += behind.isEmpty() ? 1 : 0;
    queue.onReleased(nowNanos);
    behind.forEach(run -> run.put().run(run.mayWrite()));
    runAll();
  }

  private void release() {
    delete();
    settle();
  }

  /** Each client holds the lock for a millisecond, and then asks for it again. */
  private void takeTurns(int count) {
    for (int i = 0; i < count; i++) {
      Client last = Objects.requireNonNull(holder);
      release();
      last.ticket = 0;
      last.ask(1);
      settle();
      pass(1);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30, 300})
  void aHandOverTakesOneFsyncAndAtMostThreeCalls(int waiters) {
    List<Client> clients = join(waiters);
    takeTurns(2 * waiters);
    calls = fsyncs = 0;

    takeTurns(1000);

    assertThat(turns).startsWith(clients.toArray(Client[]::new));
    assertThat(fsyncs).isEqualTo(1000);
    assertThat(calls).isEqualTo(waiters < 200 ? 2000 : 3000);
  }

  @Test
  void theReleaseOfALockThatWasHeldForLongWakesOneWaiter() {
    List<Client> clients = join(300);
    pass(5_300);
    calls = 0;

    release();

    assertThat(holder).isEqualTo(clients.getFirst());
    assertThat(calls).as("the delete, and one put").isEqualTo(2);
  }

  @Test
  void aThousandSilentWaitersDelayTheNextByTwoSecondsAtMost() {
    join(1000).forEach(client -> client.isSilent = true);
    Client alive = join(1).getFirst();

    release();
    pass(2000);

    assertThat(turns).containsExactly(alive);
  }

  @Test
  void aSlowWaiterKeepsItsTurnForASecond() {
    List<Client> clients = join(2);
    Client slow = clients.getFirst();
    slow.isSilent = true;
    release();
    pass(950);

    slow.isSilent = false;
    slow.ask(1);
    settle();

    assertThat(turns).containsExactly(slow);
  }

  @Test
  void waitersThatDisconnectLeaveOrTimeOutDelayNobody() {
    Client impatient = new Client();
    impatient.giveUpNanos = MILLISECONDS.toNanos(100);
    impatient.ask(1);
    List<Client> clients = join(3);
    pass(100);
    clients.get(0).isDisconnected = true;
    clients.get(1).isSilent = true;
    queue.onLeft(clients.get(1).value, nowNanos);

    release();

    assertThat(turns).containsExactly(clients.get(2));
  }

  @Test
  void waitsThatEndJustBeforeAReleaseAreNotAnsweredInOneChain() {
    for (int i = 0; i < 1000; i++) {
      Client impatient = new Client();
      impatient.giveUpNanos = MILLISECONDS.toNanos(5);
      impatient.ask(1);
    }
    Client patient = join(1).getFirst();
    pass(10);

    release();
    pass(40);

    assertThat(longestChain).isLessThanOrEqualTo(2);
    assertThat(turns).containsExactly(patient);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, (1L << 62) - 1, 1L << 62, Long.MAX_VALUE})
  void aMadeUpTicketDoesNotCostLaterWaitersTheirPlaces(long ticket) {
    Client faulty = new Client();
    faulty.ticket = ticket;
    faulty.ask(1).isSilent = true;
    List<Client> clients = join(2);
    pass(3000);

    release();

    assertThat(turns).containsExactly(clients.getFirst());
    assertThat(queue.waiters()).isOne();
  }

  @Test
  void aNewLeaderRestoresTheOrderFromTheTickets() {
    List<Client> clients = join(5);
    pass(1000);
    leads = false;
    pass(20);
    assertThat(queue.waiters()).as("at the former leader").isZero();

    leads = true;
    queue = new LockQueue(nowNanos);
    Client late = join(1).getFirst();
    clients.reversed().forEach(client -> client.ask(1));
    settle();
    takeTurns(6);

    assertThat(turns).startsWith(clients.toArray(Client[]::new)).endsWith(late);
  }

  @Test
  void aRetryOfTheHoldersPutDoesNotWaitBehindTheOthers() {
    Client first = join(3).getFirst();
    release();

    first.ticket = 0;
    first.ask(2);
    settle();

    assertThat(queue.waiters()).isEqualTo(2);
  }

  @Test
  void aClientWithoutTicketsGetsItsTurnInALongQueue() {
    join(1000);
    Client old = new Client();
    old.isOld = true;
    old.ask(1);
    join(5);

    takeTurns(1001);

    assertThat(holder).isEqualTo(old);
  }

  @Test
  void aClientThatDoesNotQueueGetsAheadOfAWaiterOnlyOnce() {
    Client waiter = join(1).getFirst();
    pass(5_000);
    delete();
    holder = outsider; // it was faster than the woken waiter
    settle();
    pass(5_000);

    delete();

    assertThat(holder).isEqualTo(waiter);
  }

  @Test
  void theFirstWaiterNoticesALockThatEndsWithoutARelease() {
    List<Client> clients = join(3);
    holder = null;

    pass(1000);

    assertThat(turns).containsExactly(clients.getFirst());
  }
}
