package io.cairn.replication.journal;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLogContract;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

final class ChronicleLogTest extends ReplicaLogContract {
  @TempDir Path directory;

  @Override
  protected ReplicaLog open() {
    return ChronicleLog.open(directory.resolve("log"), TestLogs.SMALL, null);
  }
}
