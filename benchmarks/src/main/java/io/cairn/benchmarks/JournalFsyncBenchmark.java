package io.cairn.benchmarks;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.ChronicleLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Appends a group of 64 puts as one record and fsyncs it. The baseline fsyncs the same bytes,
 * written with Chronicle Queue alone. All files are pre-filled with zeros.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 300, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 7, time = 300, timeUnit = TimeUnit.MILLISECONDS)
public class JournalFsyncBenchmark {
  private static final int OPERATIONS = 64;

  /**
   * The number of 64-put groups, more than one iteration can fsync. After the last group, a new log
   * is created.
   */
  private static final int GROUPS = 4_000;

  private static final int FILE_BYTES = 64 << 20;

  private final List<LogRecord> groups = JournalBenchmark.chain(GROUPS, OPERATIONS);

  /** A new log for each iteration. */
  @State(Scope.Thread)
  public static class Log {
    private TemporaryDirectory directory;
    private ChronicleLog log;
    private int next;

    @Setup(Level.Iteration)
    public void open() throws IOException {
      directory = new TemporaryDirectory();
      log = JournalBenchmark.openFilled(directory);
      next = 0;
    }

    @TearDown(Level.Iteration)
    public void close() {
      log.close();
      directory.close();
    }
  }

  /** A new queue for each iteration. */
  @State(Scope.Thread)
  public static class RawQueue {
    /** A file position after everything that Chronicle Queue writes with the first entry. */
    private static final long UNTOUCHED_POSITION = 1 << 20;

    private final JournalBenchmark.RawQueue queue = new JournalBenchmark.RawQueue();
    private FileChannel channel;
    private int next;

    @Setup(Level.Iteration)
    public void open() throws IOException {
      queue.open();
      queue.append(new byte[1]); // creates the file
      channel = FileChannel.open(queue.file(), StandardOpenOption.WRITE);
      fill(channel, UNTOUCHED_POSITION, FILE_BYTES);
      next = 0;
    }

    /** Returns the index of the next group. Starts a new queue when this one is full. */
    int next() throws IOException {
      if (next == GROUPS) {
        close();
        open();
      }
      return next++;
    }

    @TearDown(Level.Iteration)
    public void close() throws IOException {
      channel.close();
      queue.close();
    }
  }

  /** Fills the file one page at a time, as the log does; the log's code explains why. */
  static void fill(FileChannel channel, long start, long end) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocateDirect(4096);
    for (long at = start; at < end; at += zeros.capacity()) {
      channel.write(zeros.clear(), at);
    }
    channel.force(true);
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void appendAndFsync64(Log state) throws IOException {
    Planted.maybeSlowDown(OPERATIONS);
    if (state.next == GROUPS) {
      state.close();
      state.open();
    }
    state.log.append(groups.get(state.next++));
    state.log.fsync();
  }

  @Benchmark
  @OperationsPerInvocation(OPERATIONS)
  public void rawAppendAndFsync64(RawQueue state) throws IOException {
    state.queue.append(groups.get(state.next()).bytes());
    state.channel.force(false);
  }
}
