package io.cairn.reliability.bed;

import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.journal.LogInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Finds writes that the log of a stopped node contains twice. The data would not show it: the first
 * write was never confirmed, and the second wrote the same value.
 */
final class AppliedOnce implements LogInspector.Visitor {

  private record Id(long client, long sequence) {}

  private final OperationCursor cursor = new OperationCursor();
  private final Map<Id, Long> offsets = new HashMap<>();
  private final List<String> complaints = new ArrayList<>();

  static List<String> check(Path dataDirectory) throws IOException {
    List<String> complaints = new ArrayList<>();
    try (var shards = Files.list(dataDirectory.resolve("shards"))) {
      for (Path shard : shards.filter(AppliedOnce::isKept).toList()) {
        AppliedOnce found = new AppliedOnce();
        LogInspector.inspect(shard.resolve("log"), dataDirectory.resolve("journal"), found);
        complaints.addAll(found.complaints);
      }
    }
    return complaints;
  }

  /** False for a folder that the node was deleting or still making when it was killed. */
  private static boolean isKept(Path shard) {
    return !shard.toString().endsWith(".deleted")
        && Files.exists(shard.resolve("log").resolve("manifest"));
  }

  @Override
  public void onRecord(LogInspector.RecordFound found) {
    cursor.wrap(found.record());
    while (cursor.next()) {
      onOperation(cursor.clientId(), cursor.sequence(), cursor.offset());
    }
  }

  void onOperation(long client, long sequence, long offset) {
    if (client == Operation.NO_CLIENT) {
      return;
    }
    Long first = offsets.putIfAbsent(new Id(client, sequence), offset);
    if (first != null) {
      complaints.add(
          String.format(
              Locale.ROOT,
              "write %d of client %016x is applied twice, at %d and at %d",
              sequence,
              client,
              first,
              offset));
    }
  }

  List<String> complaints() {
    return complaints;
  }
}
