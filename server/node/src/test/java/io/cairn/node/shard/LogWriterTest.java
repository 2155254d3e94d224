package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.replication.journal.SharedJournal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class LogWriterTest {
  private static final int LOGS = 8;
  private static final JournalOptions OPTIONS =
      new JournalOptions(32 << 20, 32 << 20, 0, 16 << 20, 4 << 20, 0);

  @TempDir Path directory;

  private final FailStop failStop = new FailStop(failure -> {});
  private final NodeMetrics metrics = new NodeMetrics(Integer.MAX_VALUE);
  private final List<Log> logs = new ArrayList<>();
  private final Queue<Integer> groups = new ConcurrentLinkedQueue<>();
  private final Semaphore fsyncing = new Semaphore(1);
  private volatile boolean hasJournal = true;
  private SharedJournal journal;
  private LogWriter writer;

  /** A log with its queue, and the offset of its next record. */
  private final class Log {
    final ReplicaLog log;
    final ShardLog work;
    final Queue<String> reporters = new ConcurrentLinkedQueue<>();
    private volatile long reportedEnd;
    private long end;
    private int lastCrc;

    Log(int number, UnaryOperator<ReplicaLog> faults) {
      log = ChronicleLog.open(directory.resolve("log-" + number), OPTIONS, journal);
      work =
          new ShardLog(
              number,
              faults.apply(log),
              writer,
              new TestEngines(directory, TestStores.UNUSED),
              failStop,
              metrics.shard(number),
              this::onReport);
    }

    private void onReport(Input report) {
      if (report instanceof Input.LogDurable durable) {
        reporters.add(Thread.currentThread().getName());
        reportedEnd = durable.durableEndOffset();
      }
    }

    void write(int bytes) {
      LogRecord record =
          LogRecord.of(
              LogRecord.Type.DATA,
              1,
              end,
              lastCrc,
              0,
              List.of(
                  Operation.put(
                      ByteSource.of(new byte[] {1}),
                      ByteSource.of(new byte[bytes]),
                      Operation.NO_CLIENT,
                      0)));
      end = record.endOffset();
      lastCrc = record.crc();
      work.put(new Effect.Append(record));
      work.begin();
    }

    boolean isDurable() {
      return reportedEnd == end;
    }
  }

  @BeforeEach
  void open() throws IOException {
    List<Path> paths = new ArrayList<>();
    for (int i = 0; i < LOGS; i++) {
      paths.add(directory.resolve("log-" + i));
    }
    journal = SharedJournal.open(directory.resolve("journal"), paths, OPTIONS);
    writer =
        new LogWriter(
            new TestEngines(directory, TestStores.UNUSED) {
              @Override
              public void fsync(List<ReplicaLog> together) {
                groups.add(together.size());
                fsyncing.acquireUninterruptibly();
                fsyncing.release();
                if (hasJournal) {
                  journal.write(together.stream().filter(ChronicleLog.class::isInstance).toList());
                }
              }
            },
            failStop);
    writer.start();
    for (int i = 0; i < LOGS; i++) {
      logs.add(new Log(i, log -> log));
    }
  }

  @AfterEach
  void close() throws IOException {
    for (Log log : logs) {
      log.work.stop();
    }
    writer.close();
    journal.close();
  }

  private void writeAll(int bytes) {
    logs.forEach(log -> log.write(bytes));
    await().forever().until(() -> logs.stream().allMatch(Log::isDurable));
  }

  /** Lets each log begin its file, which the pool does. */
  private void beginFiles() {
    writeAll(100);
    logs.forEach(log -> log.reporters.clear());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void logsThatWaitAreWrittenTogether(boolean withJournal) {
    hasJournal = withJournal;
    beginFiles();
    groups.clear();
    while (groups.stream().noneMatch(size -> size == LOGS - 1)) {
      logs.forEach(log -> log.reporters.clear());
      fsyncing.acquireUninterruptibly();
      logs.get(0).write(100);
      await().until(fsyncing::hasQueuedThreads);
      logs.subList(1, LOGS).forEach(log -> log.write(100));
      fsyncing.release();
      await().forever().until(() -> logs.stream().allMatch(Log::isDurable));
    }
    // Without the journal, the pool fsyncs the files side by side.
    assertThat(logs)
        .filteredOn(log -> log.reporters.contains("cairn-log") == withJournal)
        .hasSizeGreaterThanOrEqualTo(LOGS - 1);
    assertThat(Files.exists(directory.resolve("journal"))).isEqualTo(withJournal);
  }

  @Test
  void aLogWithoutSpaceHoldsUpNoOtherAndLosesNothing() {
    AtomicBoolean isFreed = new AtomicBoolean();
    Log full = new Log(LOGS, log -> refusing(log, () -> log.endOffset() == 5 && !isFreed.get()));
    full.write(100);
    await().forever().until(full::isDurable);
    for (int i = 0; i < 9; i++) {
      full.write(100);
    }
    writeAll(100);
    await().until(() -> full.reportedEnd == 5 && full.work.syncingNanos() > 0);

    isFreed.set(true);
    logs.add(full);
    writeAll(100);
    assertThat(full.log.endOffset()).isEqualTo(11);
  }

  @Test
  void aStopWritesWhatIsQueuedAndDoesNotWaitForSpace() {
    Log full = new Log(LOGS, log -> refusing(log, () -> log.endOffset() == 3));
    for (int i = 0; i < 5; i++) {
      full.write(100);
      logs.get(0).write(100);
    }
    full.work.stop();
    logs.get(0).work.stop();
    assertThat(full.reportedEnd).isEqualTo(3);
    assertThat(logs.get(0).reportedEnd).isEqualTo(5);
    assertThat(failStop.hasFailed()).isFalse();
  }

  private static ReplicaLog refusing(ReplicaLog log, BooleanSupplier isFull) {
    return Reflection.newProxy(
        ReplicaLog.class,
        (proxy, method, arguments) -> {
          if (method.getName().equals("append") && isFull.getAsBoolean()) {
            throw new ReplicaLog.LogFullException("planted", new IOException());
          }
          return method.invoke(log, arguments);
        });
  }

  /** In a group, the other logs would have to wait for the large record. */
  @Test
  void aLargeRecordIsLeftToThePool() {
    beginFiles();
    writeAll(100 << 10);
    for (Log log : logs) {
      assertThat(log.reporters).singleElement().asString().startsWith("cairn-log-pool-");
    }
  }

  @Test
  void aLogThatFailsInAGroupStopsTheNodeAndKeepsNobodyWaiting() {
    writeAll(100);
    logs.get(3).log.abandon();
    logs.forEach(log -> log.write(100));
    await().until(failStop::hasFailed);
    assertThat(failStop.failureOrNull())
        .extracting(FailStop.Failure::reason)
        .asString()
        .startsWith("Writing the log of shard 3 failed");
  }
}
