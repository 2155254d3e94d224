package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * On a file system that copies on write, the zeros ahead of the records reserve no space. Files of
 * XFS behave like that once they share their blocks with a copy. Mounting it needs root.
 */
@Tag("system")
@Tag("drawn")
final class CopyOnWriteDiskTest {
  private static final JournalOptions OPTIONS =
      new JournalOptions(64 << 20, 1 << 20, 0, 8 << 20, 1 << 20, 0);

  @TempDir Path root;

  private int shell(String command) throws IOException, InterruptedException {
    return new ProcessBuilder("sh", "-c", command)
        .directory(root.toFile())
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start()
        .waitFor();
  }

  @AfterEach
  void unmount() {
    // Chronicle Queue releases its mappings a little after it is closed.
    await().until(() -> shell("umount disk || ! mountpoint -q disk") == 0);
  }

  @Test
  void aFullDiskLosesNoRecordThatWasFsynced() throws Exception {
    assertThat(shell("truncate -s 300M image && mkfs.xfs -q -m reflink=1 image && mkdir disk"))
        .isZero();
    assertThat(shell("mount -o loop image disk")).as("only root can mount a file system").isZero();
    Path directory = root.resolve("disk/log");
    List<LogRecord> durable = new ArrayList<>();
    ChronicleLog log = ChronicleLog.open(directory, OPTIONS, null);
    for (int i = 0; i < 100; i++) {
      appendSome(log, durable);
    }
    assertThat(shell("cp -r --reflink=always disk/log disk/copy")).isZero();
    var _ =
        shell(
            "fallocate -l $(($(df -B1 --output=avail disk | tail -1) - 1000000)) disk/ballast; cat /dev/zero >> disk/ballast; sync -f disk");

    Throwable failure =
        catchThrowable(() -> {
          for (int i = 0; i < 10_000; i++) {
            appendSome(log, durable);
          }
        });
    assertThat(failure).isInstanceOf(ReplicaLog.LogFailedException.class);
    var _ = catchThrowable(log::close);
    unmount();

    assertThat(shell("mount -o loop image disk && rm disk/ballast && sync -f disk")).isZero();
    try (ChronicleLog reopened = ChronicleLog.open(directory, OPTIONS, null);
        ReplicaLog.Reader reader = reopened.read(0)) {
      for (LogRecord record : durable) {
        assertThat(reader.nextOrNull()).extracting(LogRecord::crc).isEqualTo(record.crc());
      }
    }
  }

  private static void appendSome(ChronicleLog log, List<LogRecord> durable) {
    List<LogRecord> appended = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      appended.add(TestLogs.next(log, 100));
      log.append(appended.getLast());
    }
    log.fsync();
    durable.addAll(appended);
  }
}
