package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.metrics.NodeMetrics;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.replication.journal.SharedJournal;
import io.cairn.storage.InMemoryStore;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class LogGroupTest {
  private static final int LOGS = 8;

  @TempDir Path directory;

  private final FailStop failStop = new FailStop(failure -> {});
  private final NodeMetrics metrics = new NodeMetrics();
  private final List<Log> logs = new ArrayList<>();
  private final Queue<Integer> groups = new ConcurrentLinkedQueue<>();
  private SharedJournal journal;
  private LogGroup group;

  /** A log with its thread, and the offset of its next record. */
  private final class Log {
    final ReplicaLog log;
    final LogThread thread;
    final Queue<String> reporters = new ConcurrentLinkedQueue<>();
    private long end;
    private int lastCrc;

    Log(int number, UnaryOperator<ReplicaLog> faults) {
      log =
          ChronicleLog.open(
              directory.resolve("log-" + number),
              new JournalOptions(32 << 20, 32 << 20, 0, 16 << 20, 4 << 20, 0),
              journal);
      thread =
          new LogThread(
              number,
              faults.apply(log),
              group,
              new TestEngines(directory, new InMemoryStore()),
              failStop,
              metrics.shard(number),
              this::onReport);
      thread.start();
    }

    private void onReport(Input report) {
      if (report instanceof Input.LogDurable) {
        reporters.add(Thread.currentThread().getName());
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
      thread.put(new Effect.Append(record));
      thread.begin();
    }

    boolean isDurable() {
      return log.durableEndOffset() == end;
    }
  }

  /** Opens a group in which all logs count as busy as soon as one of them has been synced. */
  @BeforeEach
  void open() throws IOException {
    List<Path> paths = new ArrayList<>();
    for (int i = 0; i < LOGS; i++) {
      paths.add(directory.resolve("log-" + i));
    }
    journal = SharedJournal.open(directory.resolve("journal"), paths, 1 << 20, 0);
    group =
        new LogGroup(
            1,
            new TestEngines(directory, new InMemoryStore()) {
              @Override
              public void force(List<ReplicaLog> together) {
                groups.add(together.size());
                journal.write(together.stream().filter(ChronicleLog.class::isInstance).toList());
              }
            },
            failStop);
    group.open();
    for (int i = 0; i < LOGS; i++) {
      logs.add(new Log(i, log -> log));
    }
  }

  @AfterEach
  void close() throws IOException {
    for (Log log : logs) {
      log.thread.stop();
      log.thread.join();
    }
    group.close();
    journal.close();
  }

  private void writeAll(int bytes) {
    logs.forEach(log -> log.write(bytes));
    await().until(() -> logs.stream().allMatch(Log::isDurable));
  }

  @Test
  void busyLogsAreWrittenTogether() {
    while (groups.stream().noneMatch(size -> size > LOGS / 2)) {
      for (int i = 0; i < 100; i++) {
        logs.forEach(log -> log.write(100));
      }
      writeAll(100);
    }
    // For groups of four or more logs, a separate thread reports the results.
    assertThat(logs)
        .anyMatch(
            log ->
                log.reporters.contains("cairn-logs")
                    || log.reporters.contains("cairn-log-reports"));
    assertThat(failStop.hasFailed()).isFalse();
  }

  @Test
  void aLogWithoutSpaceLeavesTheGroupAndLosesNothing() {
    AtomicBoolean wasFull = new AtomicBoolean();
    AtomicBoolean isFreed = new AtomicBoolean();
    Log full =
        new Log(
            LOGS,
            log ->
                refusing(
                    log,
                    () -> {
                      boolean isInGroup = Thread.currentThread().getName().equals("cairn-logs");
                      wasFull.compareAndSet(false, isInGroup && log.endOffset() % 10 == 5);
                      return wasFull.get() && !isFreed.get();
                    }));
    while (!wasFull.get()) {
      group.onBegun(); // counts as busy, however slow the disk is
      group.onDone();
      for (int i = 0; i < 10; i++) {
        full.write(100);
      }
      await().pollInterval(Duration.ofMillis(1)).until(() -> wasFull.get() || full.isDurable());
    }

    writeAll(100);
    assertThat(full.isDurable()).isFalse();

    isFreed.set(true);
    logs.add(full);
    writeAll(100);
  }

  private static ReplicaLog refusing(ReplicaLog log, BooleanSupplier isFull) {
    return (ReplicaLog)
        Proxy.newProxyInstance(
            ReplicaLog.class.getClassLoader(),
            new Class<?>[] {ReplicaLog.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("append") && isFull.getAsBoolean()) {
                throw new ReplicaLog.LogFullException("planted", new IOException());
              }
              return method.invoke(log, arguments);
            });
  }

  /** In a group, the other logs would have to wait for the large record. */
  @Test
  void aLargeRecordIsLeftToTheLogsOwnThread() {
    writeAll(100); // each begins a file
    for (Log log : logs) {
      log.reporters.clear();
    }
    writeAll(100 << 10);
    for (int i = 0; i < LOGS; i++) {
      assertThat(logs.get(i).reporters).isNotEmpty().containsOnly("cairn-log-" + i);
    }
  }

  @Test
  void aLogThatFailsInAGroupStopsTheNodeAndKeepsNobodyWaiting() {
    writeAll(100);
    logs.get(3).log.abandon();
    while (!failStop.hasFailed()) {
      logs.forEach(log -> log.write(100));
    }
    assertThat(failStop.failureOrNull())
        .extracting(FailStop.Failure::reason)
        .asString()
        .startsWith("cairn-log-3 failed");
  }
}
