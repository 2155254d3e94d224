package io.cairn.node.kv.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DiskReadsTest {
  private final List<String> done = new ArrayList<>();
  private final Queue<Runnable> readers = new ArrayDeque<>();

  @Test
  void answersOfReadsThatHaveGatheredLeaveTogether() {
    DiskReads reads = new DiskReads(readers::add, 1, 10);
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
    DiskReads reads = new DiskReads(readers::add, 2, 10);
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
    DiskReads reads = new DiskReads(readers::add, 1, 10);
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
    DiskReads reads = new DiskReads(readers::add, 2, 10);
    reads.add(new Read("a", () -> await().until(() -> reads.waitMillis() > 0)));
    readers.remove().run();
    assertThat(reads.waitMillis()).isZero();
  }

  @Test
  void moreReadsThanMayWaitAreRefused() {
    DiskReads reads = new DiskReads(readers::add, 1, 2);
    reads.add(new Read("a", () -> {}));
    reads.add(new Read("b", () -> {}));

    assertThatThrownBy(() -> reads.add(new Read("c", () -> {})))
        .isInstanceOf(RejectedExecutionException.class);

    readers.remove().run();
    reads.add(new Read("d", () -> {}));
    readers.remove().run();
    assertThat(done).contains("read a", "read b", "read d").doesNotContain("read c");
  }

  @Test
  void aReadThatWouldComeTooLateIsRefused() {
    DiskReads reads = new DiskReads(readers::add, 1, 10);
    reads.add(new Read("a", () -> {}));
    long passed = System.nanoTime() - 1_000;
    assertThatThrownBy(() -> reads.add(new Read("b", () -> {}), passed))
        .isInstanceOf(RejectedExecutionException.class);
    reads.add(new Read("c", () -> {}), passed + TimeUnit.HOURS.toNanos(1));
    readers.remove().run();
    assertThat(done).contains("read c").doesNotContain("read b");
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
