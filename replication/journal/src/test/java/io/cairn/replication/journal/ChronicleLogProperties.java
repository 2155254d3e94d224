package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.testdefaults.MemoryFolders;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.IntRange;

/**
 * Runs random histories with kills, power cuts and failed fsyncs, and compares the log to a list.
 */
final class ChronicleLogProperties {

  @Property(tries = 60, shrinking = ShrinkingMode.OFF)
  void aLogKeepsWhatItFsyncedThroughEveryPowerCut(
      @ForAll long seed, @ForAll @IntRange(min = 10, max = 60) int steps) throws IOException {
    Path directory = MemoryFolders.create("cairn-log-properties");
    try (Life life = new Life(directory, new Random(seed))) {
      for (int i = 0; i < steps; i++) {
        life.step();
      }
      life.reopen(Life.End.POWER_CUT);
    } finally {
      DurableFiles.delete(directory);
    }
  }

  private static final class Life implements AutoCloseable {
    private final Path root;
    private final Random random;
    private Path directory;
    private CrashDisk disk = new CrashDisk();
    private ReplicaLog log;
    private int generation;

    private final List<LogRecord> model = new ArrayList<>();

    /** CRC of the record before the first one in the model. */
    private int crcBefore;

    private long epochBefore;

    Life(Path root, Random random) {
      this.root = root;
      this.random = random;
      directory = root.resolve("log-0");
      log = ChronicleLog.open(directory, TestLogs.SMALL, null, disk);
    }

    void step() throws IOException {
      switch (random.nextInt(20)) {
        case 0 -> reset();
        case 1, 2 -> reopen(End.POWER_CUT);
        case 3 -> reopen(End.CLOSE);
        case 4 -> reopen(End.KILL);
        case 5 -> reopen(End.FAILED_FSYNC);
        case 6, 7 -> truncate();
        case 8 -> trim();
        case 9, 10, 11 -> log.fsync();
        case 12 -> log.rest();
        default -> append();
      }
      assertThat(log.endOffset()).isEqualTo(modelEnd());
      checkEpochs();
    }

    private long modelEnd() {
      return model.isEmpty() ? log.startOffset() : model.getLast().endOffset();
    }

    private void checkEpochs() {
      List<ReplicaLog.EpochStart> history = new ArrayList<>();
      long epoch = epochBefore;
      if (log.startOffset() > 0) {
        history.add(new ReplicaLog.EpochStart(epoch, log.startOffset()));
      }
      for (LogRecord record : model) {
        if (record.epoch() != epoch) {
          epoch = record.epoch();
          history.add(new ReplicaLog.EpochStart(epoch, record.baseOffset()));
        }
      }
      assertThat(log.epochHistory()).isEqualTo(history);
      assertThat(log.lastEpoch()).isEqualTo(epoch);
    }

    private void reset() {
      long start = random.nextInt(3) == 0 ? 0 : 1 + random.nextInt(1_000);
      crcBefore = start == 0 ? 0 : random.nextInt();
      epochBefore = start == 0 ? 0 : 1 + random.nextInt(5);
      log.reset(start, crcBefore, epochBefore);
      model.clear();
    }

    private void append() {
      long newer = random.nextInt(4) == 0 ? 1 + random.nextInt(3) : 0;
      long epoch = Math.max(1, log.lastEpoch() + newer);
      int records = 1 + random.nextInt(random.nextInt(10) == 0 ? 60 : 4);
      for (int i = 0; i < records; i++) {
        // A few records need a larger segment than the options set.
        int most = random.nextInt(4) == 0 ? (random.nextInt(20) == 0 ? 300_000 : 12_000) : 300;
        byte[] value = new byte[random.nextInt(most)];
        random.nextBytes(value);
        List<byte[]> operations = new ArrayList<>();
        for (int j = random.nextInt(3); j >= 0; j--) {
          Operation.ByteSource key = Operation.ByteSource.of(new byte[] {(byte) j});
          Operation.ByteSource text =
              Operation.ByteSource.of(j == 0 ? value : new byte[] {1, 2, 3});
          operations.add(Operation.put(key, text, Operation.NO_CLIENT, 0));
        }
        LogRecord record =
            LogRecord.of(
                LogRecord.Type.DATA,
                epoch,
                log.endOffset(),
                log.lastRecordCrc(),
                random.nextLong(),
                operations);
        log.append(record);
        model.add(record);
      }
    }

    private void truncate() {
      if (!model.isEmpty()) {
        int kept = random.nextInt(model.size() + 1);
        long end = kept == model.size() ? modelEnd() : model.get(kept).baseOffset();
        log.truncate(end);
        model.subList(kept, model.size()).clear();
      }
    }

    private void trim() {
      log.fsync();
      log.trim(log.startOffset() + random.nextInt((int) (modelEnd() - log.startOffset()) + 1));
      long start = log.startOffset();
      while (!model.isEmpty() && model.getFirst().endOffset() <= start) {
        LogRecord trimmed = model.remove(0);
        crcBefore = trimmed.crc();
        epochBefore = trimmed.epoch();
      }
      if (!model.isEmpty()) {
        assertThat(model.getFirst().baseOffset()).isEqualTo(start);
      }
    }

    /** The ways in which a process may end. Only a power cut loses what is not fsynced. */
    enum End {
      CLOSE,
      KILL,
      FAILED_FSYNC,
      POWER_CUT
    }

    void reopen(End how) throws IOException {
      long durable = how == End.POWER_CUT ? log.durableEndOffset() : modelEnd();
      long start = log.startOffset();
      switch (how) {
        case POWER_CUT -> {
          generation++;
          Path next = root.resolve("log-" + generation);
          disk.cutPower(directory, next, random);
          try {
            log.close();
          } catch (ReplicaLog.LogFailedException e) {
            // The disk is dead.
          }
          disk.close();
          DurableFiles.delete(directory);
          directory = next;
          disk = CrashDisk.of(directory);
        }
        case CLOSE -> log.close();
        case KILL, FAILED_FSYNC -> {
          disk.failNextFsync(how == End.FAILED_FSYNC);
          if (how == End.FAILED_FSYNC) {
            fsyncOrFail();
          }
          log.abandon();
          disk.failNextFsync(false);
        }
      }
      log = ChronicleLog.open(directory, TestLogs.SMALL, null, disk);
      long end = log.endOffset();
      assertThat(end).as("durable end").isGreaterThanOrEqualTo(durable);
      assertThat(log.durableEndOffset()).isEqualTo(end);
      model.removeIf(record -> record.baseOffset() >= end);
      assertThat(end).isEqualTo(modelEnd());
      assertThat(log.startOffset()).isEqualTo(start);
      assertThat(log.lastRecordCrc())
          .isEqualTo(model.isEmpty() ? crcBefore : model.getLast().crc());
      checkEpochs();
      checkContents();
      LogInspector.Summary summary =
          LogInspector.inspect(directory, null, new LogInspector.Visitor() {});
      assertThat(summary.corruptions()).isZero();
      assertThat(summary.records()).isEqualTo(model.size());
      assertThat(summary.lastEpoch()).isEqualTo(log.lastEpoch());
    }

    private void fsyncOrFail() {
      try {
        log.fsync();
      } catch (ReplicaLog.LogFailedException e) {
        // As planned.
      }
    }

    private void checkContents() {
      try (ReplicaLog.Reader reader = log.read(log.startOffset())) {
        for (LogRecord expected : model) {
          LogRecord actual = reader.nextOrNull();
          assertThat(actual).isNotNull();
          assertThat(Arrays.equals(actual.bytes(), expected.bytes())).isTrue();
        }
        assertThat(reader.nextOrNull()).isNull();
      }
    }

    @Override
    public void close() throws IOException {
      log.close();
      disk.close();
    }
  }
}
