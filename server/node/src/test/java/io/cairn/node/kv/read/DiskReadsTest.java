package io.cairn.node.kv.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.flow.Limit;
import io.cairn.node.thread.Round;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DiskReadsTest {
  private static final long MILLISECOND = 1_000_000;

  private final List<String> done = new ArrayList<>();
  private final Queue<Runnable> readers = new ArrayDeque<>();
  private long nowNanos = 1_000;

  @Test
  void readsThatHaveQueuedFinishTogetherAndWakeOthersOnce() {
    DiskReads reads = new DiskReads(readers::add, 1, () -> nowNanos);
    Runnable wakeUp = () -> done.add("wake");
    for (String name : List.of("a", "b")) {
      reads.add(
          new Read(name, () -> nowNanos += MILLISECOND) {
            @Override
            public void finish() {
              super.finish();
              Round.atEnd(wakeUp);
            }
          });
    }
    nowNanos += 10 * MILLISECOND;

    readers.remove().run();

    assertThat(done).containsExactly("read a", "read b", "finish a", "finish b", "wake");
    assertThat(readers).isEmpty();
  }

  @Test
  void readsAreQuickUntilTheyQueueOrOneTakesLong() {
    DiskReads reads = new DiskReads(readers::add, 2, () -> nowNanos);
    List<Boolean> quick = new ArrayList<>();
    Runnable slowRead =
        () -> {
          quick.add(reads.isQuick());
          nowNanos += 2 * MILLISECOND;
          quick.add(reads.isQuick());
        };
    reads.add(new Read("a", slowRead));
    readers.remove().run();
    assertThat(quick).containsExactly(true, false);
    assertThat(reads.isQuick()).isTrue();

    reads.add(new Read("b", () -> {}));
    reads.add(new Read("c", () -> {}));
    assertThat(reads.isQuick()).isFalse();
  }

  @Test
  void aReadThatHasNotQueuedWaitsForNoOther() {
    DiskReads reads = new DiskReads(readers::add, 1, () -> nowNanos);
    reads.add(new Read("a", () -> reads.add(new Read("b", () -> {}))));
    readers.remove().run();
    assertThat(done).containsExactly("read a", "finish a", "read b", "finish b");
  }

  @Test
  void aSlowDiskHoldsAnAnswerForLessThanItHasQueued() {
    DiskReads reads = new DiskReads(readers::add, 1, () -> nowNanos);
    for (int i = 0; i < 20; i++) {
      reads.add(new Read("" + i, () -> nowNanos += MILLISECOND));
    }
    nowNanos += 10 * MILLISECOND;
    readers.remove().run();
    assertThat(done).containsSubsequence("read 2", "finish 0", "read 9");
  }

  @Test
  void theReadersShareOneGroup() {
    DiskReads reads = new DiskReads(readers::add, 2, () -> nowNanos);
    reads.add(new Read("a", () -> {}));
    reads.add(new Read("b", () -> readers.remove().run()));
    reads.add(new Read("c", () -> {}));
    nowNanos += MILLISECOND;
    readers.remove().run();
    assertThat(done)
        .containsExactly("read a", "read b", "read c", "finish a", "finish c", "finish b");
  }

  @Test
  void eachReadHasAReaderAsLongAsThereAreSome() {
    DiskReads reads = new DiskReads(readers::add, 2, () -> nowNanos);
    for (String name : List.of("a", "b", "c")) {
      reads.add(new Read(name, () -> {}));
    }

    assertThat(readers).hasSize(2);
    readers.remove().run();
    readers.remove().run();
    assertThat(done).hasSize(6);

    reads.add(new Read("d", () -> {}));
    assertThat(readers).hasSize(1);
  }

  @Test
  void aReadThatComesWithTheLastAnswersIsDone() {
    DiskReads reads = new DiskReads(readers::add, 1, () -> nowNanos);
    Read last =
        new Read("a", () -> {}) {
          @Override
          public void finish() {
            super.finish();
            reads.add(new Read("b", () -> {}));
          }
        };
    reads.add(last);

    readers.remove().run();

    assertThat(readers).isEmpty();
    assertThat(done).containsExactly("read a", "finish a", "read b", "finish b");
  }

  @Test
  void aReadCountsAsWaitingWhileItLasts() {
    DiskReads reads = new DiskReads(readers::add, 2, () -> nowNanos);
    Runnable slow =
        () -> {
          nowNanos += 50 * MILLISECOND;
          assertThat(reads.waitMillis()).isBetween(49L, 50L);
        };
    reads.add(new Read("a", slow));
    reads.add(new Read("b", slow));
    readers.remove().run();
    assertThat(reads.waitMillis()).isZero();
  }

  @Test
  void aBurstWaitsForItsTurn() {
    DiskReads reads = new DiskReads(readers::add, 1, () -> nowNanos);
    for (int i = 0; i < 5_000; i++) {
      reads.add(within("a", TimeUnit.HOURS.toNanos(1)));
    }
    readers.remove().run();
    assertThat(done).filteredOn("read a"::equals).hasSize(5_000);
  }

  @Test
  void aReadWhoseDeadlineHasPassedIsNotDone() {
    DiskReads reads = new DiskReads(readers::add, 1, () -> nowNanos);
    reads.add(within("late", -1));
    assertThat(done).containsExactly("shed late DEADLINE");
    done.clear();

    reads.add(within("a", 1));
    reads.add(within("b", TimeUnit.HOURS.toNanos(1)));
    nowNanos += 2;
    readers.remove().run();
    assertThat(done).containsExactlyInAnyOrder("shed a DEADLINE", "finish a", "read b", "finish b");
  }

  @Test
  void abandonedReadsDoNotPileUpBehindADiskThatHangs() {
    DiskReads reads = new DiskReads(readers::add, 1, () -> nowNanos);
    reads.add(new Read("a", () -> {}));
    for (int i = 0; i < 10_000; i++) {
      reads.add(
          new Read("gone", () -> {}) {
            @Override
            public boolean isAbandoned() {
              return true;
            }
          });
    }
    readers.remove().run();
    assertThat(done).contains("read a").filteredOn("read gone"::equals).hasSizeLessThan(1_024);
  }

  @Test
  void oneReaderAnnouncesABurstAndThenReadsIt() {
    DiskReads reads = withHints(true);
    addGets(reads, 3, () -> {});
    assertThat(readers).hasSize(1);

    readers.remove().run();

    assertThat(done).startsWith("announce 0", "announce 1", "announce 2", "prefetch", "read 0");
    assertThat(readers).isEmpty();
  }

  @Test
  void noReaderOvertakesTheHintsOfAnother() {
    List<DiskReads> reads = new ArrayList<>();
    Predicate<HintBatch> withASecondReader =
        _ -> {
          nowNanos += 2 * MILLISECOND;
          reads.getFirst().add(new Read("task", () -> {}));
          readers.remove().run();
          return done.add("prefetch");
        };
    reads.add(new DiskReads(readers::add, 8, () -> nowNanos, withASecondReader));
    addGets(reads.getFirst(), 2, () -> {});

    readers.remove().run();

    assertThat(done).containsSubsequence("read task", "prefetch", "read 0", "read 1");
  }

  @Test
  void aLoneGetIsNotAnnounced() {
    addGets(withHints(true), 1, () -> {});
    readers.remove().run();
    assertThat(done).containsExactly("read 0", "finish 0");
  }

  @Test
  void hintsStayAheadOfALongQueueButNotFarAhead() {
    addGets(withHints(true), 1_000, () -> {});
    readers.remove().run();
    assertThat(readers).as("further readers for a long queue").isNotEmpty();
    while (!readers.isEmpty()) {
      readers.remove().run();
    }
    assertThat(done).filteredOn(step -> step.startsWith("finish")).hasSize(1_000);
    assertThat(done).containsSubsequence("announce 510", "read 500", "announce 700");
    assertThat(done).filteredOn("prefetch"::equals).hasSizeLessThan(40);
  }

  @Test
  void readsThatHintsDoNotHelpGetAllReaders() {
    addGets(withHints(false), 20, () -> {});
    readers.remove().run();
    assertThat(readers).hasSize(7);
  }

  @Test
  void aDiskThatIsSlowInSpiteOfHintsGetsAllReaders() {
    addGets(withHints(true), 20, () -> nowNanos += 8 * MILLISECOND);
    readers.remove().run();
    assertThat(readers).hasSize(7);
  }

  @Test
  void aHintedReadThatHangsDoesNotHoldUpLaterOnes() {
    DiskReads reads = withHints(true);
    List<Integer> started = new ArrayList<>();
    Runnable arrival =
        () -> {
          if (started.isEmpty()) {
            addGets(reads, 1, () -> {});
            started.add(readers.size());
            nowNanos += 2 * MILLISECOND;
            reads.startReaderIfNeeded();
            started.add(readers.size());
          }
        };
    addGets(reads, 2, arrival);
    readers.remove().run();
    assertThat(started).containsExactly(0, 1);
  }

  @Test
  void readsOccupyAsManyReadersAsTheyWouldWithoutHints() {
    DiskReads reads = withHints(true);
    addGets(reads, 2, () -> nowNanos += 100);
    readers.remove().run();
    assertThat(reads.busyNanos()).isEqualTo(2 * 100 + 100);

    nowNanos += MILLISECOND;
    addGets(reads, 100, () -> {});
    nowNanos += MILLISECOND;
    assertThat(reads.busyNanos()).isEqualTo(300 + 8 * MILLISECOND);
  }

  private DiskReads withHints(boolean work) {
    return new DiskReads(readers::add, 8, () -> nowNanos, _ -> done.add("prefetch") && work);
  }

  /** Adds gets as an event loop does with those of one message. */
  private void addGets(DiskReads reads, int count, Runnable meanwhile) {
    Round.run(() -> IntStream.range(0, count).forEach(i -> reads.add(get("" + i, meanwhile))));
  }

  private Read get(String name, Runnable meanwhile) {
    return new Read(name, meanwhile) {
      @Override
      public int keyCount() {
        return 1;
      }

      @Override
      public void announce(HintBatch batch) {
        done.add("announce " + name);
      }
    };
  }

  private Read within(String name, long nanos) {
    long deadlineNanos = nowNanos + nanos;
    return new Read(name, () -> {}) {
      @Override
      public long deadlineNanos() {
        return deadlineNanos;
      }

      @Override
      public void shed(Limit limit) {
        done.add("shed " + name + " " + limit);
      }
    };
  }

  private class Read implements DiskReads.DiskRead {
    private final String name;
    private final Runnable meanwhile;

    Read(String name, Runnable meanwhile) {
      this.name = name;
      this.meanwhile = meanwhile;
    }

    @Override
    public void read() {
      done.add("read " + name);
      meanwhile.run();
    }

    @Override
    public void finish() {
      done.add("finish " + name);
    }
  }
}
