package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.log.LogSpace;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.wire.DocumentContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which file is fsynced for a group of logs, and how long the journal keeps a record. */
@Timeout(120)
final class JournalUseTest {
  private static final JournalOptions OPTIONS =
      new JournalOptions(16 << 20, 1 << 20, 0, 512 << 10, 128 << 10, 0);

  @TempDir Path root;
  private SharedJournal journal;
  private List<ChronicleLog> logs;
  private volatile long usableBytes = Long.MAX_VALUE;

  /** The logs whose records the test's thread has fsynced; the journal is "queue". */
  private final List<String> fsynced = new ArrayList<>();

  /** Without a permit, the open segment of log a cannot be fsynced in the background. */
  private final Semaphore settling = new Semaphore(1);

  private final Disk disk =
      new WholeFileDisk() {
        @Override
        public void fsync(FileChannel channel, Path file, boolean metadata) {
          Path segment = file.resolveSibling("");
          if (Thread.currentThread().getName().startsWith(LogMaintenance.THREAD_PREFIX)) {
            if (segment.endsWith("a/seg-1-1-0")) {
              settling.acquireUninterruptibly();
              settling.release();
            }
          } else if (!metadata) {
            fsynced.add(segment.resolveSibling("").toFile().getName());
          }
        }

        @Override
        public void fsyncDirectory(Path directory) {}

        @Override
        public FreeSpace freeSpace(Path directory) {
          return () -> usableBytes;
        }
      };

  @BeforeEach
  void open() throws IOException {
    journal = SharedJournal.open(root.resolve("journal"), List.of(), OPTIONS, disk);
    logs =
        Stream.of("a", "b", "c")
            .map(name -> ChronicleLog.open(root.resolve(name), OPTIONS, journal, disk))
            .toList();
  }

  @AfterEach
  void close() throws IOException {
    settling.release();
    logs.forEach(ChronicleLog::close);
    journal.close();
  }

  /** Writes a value of each size to the log of that index, 0 for none. Returns what was fsynced. */
  private List<String> write(int... valueBytes) {
    List<ChronicleLog> group = new ArrayList<>();
    for (int i = 0; i < valueBytes.length; i++) {
      if (valueBytes[i] > 0) {
        TestLogs.append(logs.get(i), valueBytes[i]);
        group.add(logs.get(i));
      }
    }
    fsynced.clear();
    journal.write(group);
    group.forEach(ChronicleLog::fsync);
    assertThat(logs).allMatch(log -> log.durableEndOffset() == log.endOffset());
    return fsynced;
  }

  private Path firstSegment() {
    return root.resolve("journal/queue/seg-1-1-0");
  }

  @Test
  void oneFsyncServesAllButLongRuns() {
    assertThat(write(100)).containsExactly("a");
    assertThat(root.resolve("journal")).doesNotExist();
    assertThat(write(100, 100, 100)).containsExactly("queue");
    assertThat(write(100)).containsExactly("queue");
    assertThat(write(100, 100_000, 100)).containsExactly("queue", "b");
    assertThat(write(60_000, 60_000, 60_000)).as("in two records").containsExactly("queue");
  }

  @Test
  void theLibraryReadsTheJournal() throws Exception {
    write(100, 100);
    write(100, 100, 100);
    int groups = 0;
    JournalOptions sizes = new JournalOptions(512 << 10, 1 << 20, 0, 512 << 10, 128 << 10, 0);
    try (SingleChronicleQueue queue = ChronicleSetup.queue(firstSegment(), sizes);
        ExcerptTailer tailer = queue.createTailer()) {
      for (boolean isPresent = true; isPresent; groups += isPresent ? 1 : 0) {
        try (DocumentContext entry = tailer.readingDocument()) {
          isPresent = entry.isPresent();
        }
      }
    }
    assertThat(groups).isEqualTo(2);
  }

  @Test
  void theReserveOfTheDiskIsLeftToTheLogs() {
    write(100, 100);
    usableBytes = OPTIONS.reserveBytes() - 1;
    await().until(() -> logs.getFirst().space() == LogSpace.DELETES_ONLY);
    assertThat(write(100, 100)).containsExactly("a", "b");

    usableBytes = Long.MAX_VALUE;
    await().until(() -> logs.getFirst().space() == LogSpace.AVAILABLE);
    assertThat(write(100, 100)).containsExactly("queue");
  }

  @Test
  void aRecordStaysUntilItsOwnFileIsFsyncedAndTheJournalDoesNotGrowMeanwhile() {
    settling.acquireUninterruptibly();
    write(100, 100);
    int groups = 0;
    while (write(0, 30_000, 30_000).contains("queue")) {
      assertThat(++groups).as("four segments at most").isLessThan(4 * 512 / 60);
    }
    assertThat(firstSegment()).exists();

    settling.release();
    await()
        .pollInSameThread()
        .until(() -> write(0, 100, 100).contains("queue") && Files.notExists(firstSegment()));
    assertThat(logs.getFirst().active().isFsynced()).isTrue();
  }
}
