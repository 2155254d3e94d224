package io.cairn.benchmarks;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import java.io.IOException;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** Appends and fsyncs lone puts, or large groups of them, for the budgets of the disk's bytes. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 2, time = 300, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 7, time = 300, timeUnit = TimeUnit.MILLISECONDS)
public class LogBytesBenchmark {
  private static final int BULK_PUTS = 2_048;
  private static final JournalOptions OPTIONS =
      new JournalOptions(64 << 20, 4 << 20, 0, 32 << 20, 8 << 20, 0);

  private final Dataset dataset = new Dataset();
  private final byte[] put =
      Operation.put(ByteSource.of(dataset.nextKey()), ByteSource.of(dataset.value()), 7, 1);
  private TemporaryDirectory directory;
  private ChronicleLog log;

  @Setup
  public void open() throws IOException {
    directory = new TemporaryDirectory();
    log = ChronicleLog.open(directory.resolve("log"), OPTIONS, null);
  }

  @TearDown
  public void close() {
    log.close();
    directory.close();
  }

  @Benchmark
  public void lonePut() {
    write(1);
  }

  @Benchmark
  @OperationsPerInvocation(BULK_PUTS)
  public void bulkPut() {
    write(BULK_PUTS);
    log.trim(log.endOffset());
  }

  private void write(int puts) {
    log.append(
        LogRecord.of(
            LogRecord.Type.DATA,
            1,
            log.endOffset(),
            log.lastRecordCrc(),
            0,
            Collections.nCopies(puts, put)));
    log.fsync();
  }
}
