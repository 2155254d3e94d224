package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.files.ConnectionTable;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.flow.HeapAccount.Use;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** Puts, scans, watches and connections compete for a small node, in simulated time. */
class FlowProperties {
  private static final long MILLI = 1_000_000;
  private static final int STEPS = 2_000;
  private static final int SLOTS = 12;
  private static final int CONNECTIONS = 8;
  private static final int LARGEST_BYTES = 2 << 20;
  private static final long SCAN_MEMORY = 4L * LARGEST_BYTES;
  private static final long LONGEST_HOLD = 2_000 * MILLI;
  private static final HeapBudget BUDGET =
      new HeapBudget(128 << 20, NodeConfigLoader.load(Map.of(), Map.of(), null).config());

  @Property(tries = 40, shrinking = ShrinkingMode.OFF)
  void limitsHoldNothingIsRefusedWithRoomAndAllIsGivenBack(@ForAll long seed) {
    new Node(seed).run();
  }

  @Example
  void theLoadReachesEveryRule() {
    Set<String> acted = new TreeSet<>();
    for (int seed = 0; seed < 10; seed++) {
      acted.addAll(new Node(seed).run());
    }
    assertThat(acted)
        .containsExactly(
            "closed", "delayed", "evicted", "heap", "reset", "shed", "slots", "waited");
  }

  private static final class Node {
    private final Random random;
    private final Set<String> acted = new HashSet<>();
    private long now;

    private final HeapAccount heap = new HeapAccount(BUDGET);
    private final Admission admission = new Admission(heap.of(Use.REQUESTS));
    private final OpenScans slots = new OpenScans(SLOTS, admission, () -> now);
    private final ScanMemory messages = new ScanMemory(SCAN_MEMORY, () -> now);
    private final WorkQueue queue = new WorkQueue(Limit.WRITE_QUEUE);
    private final Throttle<Put> throttle =
        new Throttle<>(LONGEST_HOLD, this::answer, () -> acted.add("delayed"));
    private final ConnectionTable port = new ConnectionTable(() -> CONNECTIONS);

    private final Deque<Put> queued = new ArrayDeque<>();
    private final Deque<Put> unanswered = new ArrayDeque<>();
    private final List<Scan> scans = new ArrayList<>();
    private final List<Runnable> otherWork = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();
    private int backlog;
    private int putsPerTick = 1;

    Node(long seed) {
      random = new Random(seed);
      now = random.nextLong();
      heap.onShards(random.nextInt(200));
    }

    /** Returns the rules that have acted. */
    Set<String> run() {
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(12)) {
          case 0, 1, 2, 3 -> put();
          case 4 -> scan();
          case 5 -> pick(scans, random.nextInt(8) == 0 ? Scan::end : Scan::read);
          case 6 -> beginOtherWork();
          case 7 -> pick(otherWork, this::endOtherWork);
          case 8 -> connect();
          default -> tick();
        }
        checkLimits();
      }
      drain();
      return acted;
    }

    private <T> void pick(List<T> some, Consumer<T> action) {
      if (!some.isEmpty()) {
        action.accept(some.get(random.nextInt(some.size())));
      }
    }

    private int size() {
      return 1 + random.nextInt(random.nextInt(4) == 0 ? LARGEST_BYTES : 1 << 10);
    }

    private long used(Use use) {
      return heap.of(use).used().get();
    }

    /** The heap that is held or reserved. */
    private long claimedBytes() {
      return Arrays.stream(Use.values())
          .mapToLong(use -> Math.max(used(use), BUDGET.reservedBytes(use)))
          .sum();
    }

    private void onRefused(Use use, long bytes, long mostBytes) {
      acted.add("heap");
      long growth = used(use) + bytes - Math.max(used(use), BUDGET.reservedBytes(use));
      assertThat(growth).as("beyond the reserve of %s", use).isPositive();
      assertThat(used(use) + bytes > mostBytes || claimedBytes() + growth > BUDGET.accountBytes())
          .as("%s is refused only without room", use)
          .isTrue();
    }

    private boolean admit(long bytes) {
      if (admission.enterOrRefuse(bytes) == null) {
        return true;
      }
      onRefused(Use.REQUESTS, bytes, admission.mostBytes() + admission.unreadBytes());
      return false;
    }

    private static final class Put {
      long bytes;
      long ticket;
      long since;
    }

    private void put() {
      Put put = new Put();
      put.bytes = size();
      put.since = now;
      if (!admit(put.bytes)) {
        return;
      }
      if (queue.refusalOrNull(1, now + 1_000 * MILLI, now) == null) {
        put.ticket = queue.enter(1);
        queued.add(put);
      } else {
        acted.add("shed");
        assertThat(queued).as("the backlog that sheds a put").isNotEmpty();
        admission.leave(put.bytes);
      }
    }

    private void answer(Put put) {
      assertThat(unanswered.remove()).as("answers keep their order").isSameAs(put);
      admission.leave(put.bytes);
    }

    private void tick() {
      now += 50 * MILLI;
      if (random.nextInt(100) == 0) {
        putsPerTick = 1 + random.nextInt(2);
        backlog = random.nextBoolean() ? 0 : random.nextInt(150);
      }
      for (int i = 0; i < putsPerTick && !queued.isEmpty(); i++) {
        Put put = queued.remove();
        queue.onServed(1, put.ticket, now - put.since, now);
        put.since = now;
        unanswered.add(put);
        throttle.add(put, put.bytes, now);
      }
      throttle.release(backlog, now);
      assertThat(unanswered)
          .allMatch(put -> backlog >= Throttle.FIRST_BACKLOG && now - put.since < LONGEST_HOLD);
      admission.onTick(now);
      messages.onTick();
      for (Scan scan : List.copyOf(scans)) {
        if (scan.messageBytes == 0 && scans.contains(scan)) {
          scan.read(); // it waits in line
        }
      }
    }

    private void scan() {
      int bytes = size();
      if (!admit(bytes)) {
        return;
      }
      OpenScans.Place place = slots.takeOrNull();
      if (place == null) {
        acted.add("slots");
        assertThat(scans).hasSize(SLOTS).noneMatch(Scan::isIdle);
        admission.leave(bytes);
      } else {
        new Scan(place, new Share(admission, bytes)).read();
      }
    }

    private final class Scan {
      private final OpenScans.Place place;
      private final Share share;
      private final ScanMemory.Claim claim;
      private long messageBytes;
      private long readNanos;

      Scan(OpenScans.Place place, Share share) {
        this.place = place;
        this.share = share;
        claim = messages.open(new ResponseFlow(random.nextInt(3), () -> 0), this::onReset);
        place.holds(share);
        place.onLost(this::onEvicted);
        scans.add(this);
      }

      boolean isIdle() {
        return now - readNanos >= Holder.IDLE_NANOS;
      }

      /** The client takes the last message, and the node sends the next if it may. */
      void read() {
        readNanos = now;
        place.onRead();
        place.onIdle();
        messageBytes = 0;
        int bytes = 1 + random.nextInt(LARGEST_BYTES);
        if (claim.tryReserve(bytes, () -> {})) {
          messageBytes = bytes;
        } else {
          acted.add("waited");
          assertThat(scans).as("a scan waits only for others").hasSizeGreaterThan(1);
        }
      }

      private void onEvicted() {
        acted.add("evicted");
        assertThat(isIdle()).as("only an idle scan loses its slot").isTrue();
        end();
      }

      private void onReset() {
        acted.add("reset");
        assertThat(isIdle()).as("only an idle scan loses its message").isTrue();
        end();
      }

      void end() {
        scans.remove(this);
        place.giveBack();
        share.end();
        claim.end();
      }
    }

    private void beginOtherWork() {
      Use use = List.of(Use.WRITES, Use.WATCHES, Use.LOG_READERS).get(random.nextInt(3));
      long bytes = random.nextInt(8 * LARGEST_BYTES);
      if (heap.of(use).tryTake(bytes)) {
        otherWork.add(() -> heap.of(use).giveBack(bytes));
      } else {
        onRefused(use, bytes, BUDGET.mostBytes(use));
      }
    }

    private void endOtherWork(Runnable work) {
      otherWork.remove(work);
      work.run();
    }

    private final class Connection implements ConnectionTable.Connection {
      private final boolean isBusy = random.nextInt(4) == 0;

      @Override
      public int lastCall() {
        return 1;
      }

      @Override
      public boolean hasOpenCall() {
        return isBusy;
      }

      @Override
      public void close() {
        acted.add("closed");
        assertThat(connections).hasSize(CONNECTIONS);
        assertThat(isBusy).isFalse();
        connections.remove(this);
      }
    }

    private void connect() {
      Connection connection = new Connection();
      if (port.admit(connection, now)) {
        connections.add(connection);
      } else {
        assertThat(connections).hasSize(CONNECTIONS);
      }
    }

    private void checkLimits() {
      assertThat(claimedBytes()).isLessThanOrEqualTo(BUDGET.accountBytes());
      assertThat(admission.inFlightBytes()).isLessThanOrEqualTo(2 * admission.mostBytes());
      assertThat(slots.count()).isEqualTo(scans.size()).isLessThanOrEqualTo(SLOTS);
      assertThat(scans.stream().mapToLong(scan -> scan.messageBytes).sum())
          .isLessThanOrEqualTo(SCAN_MEMORY);
      assertThat(port.size()).isEqualTo(connections.size()).isLessThanOrEqualTo(CONNECTIONS);
    }

    private void drain() {
      List.copyOf(scans).forEach(Scan::end);
      otherWork.forEach(Runnable::run);
      connections.forEach(port::onClosed);
      heap.onShards(0);
      do {
        tick();
      } while (!queued.isEmpty() || !unanswered.isEmpty());
      assertThat(Use.values()).allMatch(use -> used(use) == 0);
      assertThat(admission.unreadBytes() + slots.count() + port.size()).isZero();
      assertThat(queue.refusalOrNull(1, now + 1, now)).isNull();
      Scan last = new Scan(Objects.requireNonNull(slots.takeOrNull()), new Share(admission, 0));
      last.read();
      assertThat(last.messageBytes).isPositive();
    }
  }
}
