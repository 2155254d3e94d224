package io.cairn.node.kv.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.metrics.Limit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DiskReadsTest {
  private final List<String> done = new ArrayList<>();
  private final Queue<Runnable> readers = new ArrayDeque<>();

  @Test
  void answersOfReadsThatHaveGatheredLeaveTogether() {
    DiskReads reads = new DiskReads(readers::add, 1);
    reads.add(new Read("a", () -> reads.add(new Read("c", () -> {}))));
    reads.add(new Read("b", () -> {}));

    assertThat(readers).hasSize(1);
    readers.remove().run();

    assertThat(done).containsSubsequence("read a", "read b", "read c", "flush c");
    assertThat(done).hasSize(6);
    assertThat(readers).isEmpty();
  }

  @Test
  void eachReadHasAReaderAsLongAsThereAreSome() {
    DiskReads reads = new DiskReads(readers::add, 2);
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
    DiskReads reads = new DiskReads(readers::add, 1);
    Read last =
        new Read("a", () -> {}) {
          @Override
          public void flush() {
            super.flush();
            reads.add(new Read("b", () -> {}));
          }
        };
    reads.add(last);

    readers.remove().run();

    assertThat(readers).isEmpty();
    assertThat(done).containsExactly("read a", "flush a", "read b", "flush b");
  }

  @Test
  void aReadCountsAsWaitingWhileItLasts() {
    DiskReads reads = new DiskReads(readers::add, 2);
    reads.add(new Read("a", () -> await().until(() -> reads.waitMillis() > 0)));
    readers.remove().run();
    assertThat(reads.waitMillis()).isZero();
  }

  @Test
  void aBurstWaitsForItsTurn() {
    DiskReads reads = new DiskReads(readers::add, 1);
    for (int i = 0; i < 5_000; i++) {
      reads.add(within("a", TimeUnit.HOURS.toNanos(1)));
    }
    readers.remove().run();
    assertThat(done).filteredOn("read a"::equals).hasSize(5_000);
  }

  @Test
  void aReadWhoseDeadlineHasPassedIsNotDone() {
    DiskReads reads = new DiskReads(readers::add, 1);
    reads.add(within("a", -1));
    reads.add(within("b", TimeUnit.HOURS.toNanos(1)));
    readers.remove().run();
    assertThat(done).containsExactlyInAnyOrder("shed a DEADLINE", "flush a", "read b", "flush b");
  }

  @Test
  void abandonedReadsDoNotPileUpBehindADiskThatHangs() {
    DiskReads reads = new DiskReads(readers::add, 1);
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

  private Read within(String name, long nanos) {
    long deadlineNanos = System.nanoTime() + nanos;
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
    public void flush() {
      done.add("flush " + name);
    }
  }
}
