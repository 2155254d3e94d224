package io.cairn.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.cairn.cli.rows.JsonLinesCodec;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyValue;
import io.cairn.client.Lock;
import io.cairn.client.LockHolder;
import io.cairn.client.ScanOptions;
import io.cairn.replication.core.record.Key;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code cairn locks}. */
@Command(
    name = "locks",
    description = {
      "List the held locks and their holders, the longest held first.",
      "This scans the keys and their values, so give --prefix if there are many.",
      "QUEUED counts the clients that wait for the lock."
    },
    footer = {"  cairn locks", "  cairn locks --prefix jobs/", "  cairn locks -o json"})
public final class LocksCommand extends ClientCommand {
  private record Held(Key key, LockHolder holder, int queued) {}

  @Mixin RangeOptions range;
  @Mixin BytesOption bytes;
  @Mixin DataFormat format;

  private final List<Held> locks = new ArrayList<>();

  @Override
  protected void checkArguments() {
    bytes.check();
    range.range(bytes);
  }

  @Override
  protected int run(CairnClient client) {
    range.refusePrinted(client, bytes, ConsistencyLevel.STRONG);
    try (Progress progress = new Progress(shell(), "scan");
        CloseableIterator<KeyValue> entries = client.scan(ScanOptions.in(range.range(bytes)))) {
      for (long rows = 1; entries.hasNext(); rows++) {
        inspect(client, entries.next());
        progress.update(rows, 0, 0);
      }
    }
    locks.sort(
        Comparator.comparing(lock -> requireNonNullElse(lock.holder().since(), Instant.MAX)));
    if (format.isJson()) {
      locks.forEach(this::printJson);
    } else if (locks.isEmpty()) {
      say("cairn: no lock is held" + (range.isEverything() ? "." : " there."));
    } else {
      printTable();
    }
    return ExitCode.OK;
  }

  private void inspect(CairnClient client, KeyValue entry) {
    LockHolder holder = LockHolder.ofOrNull(entry.value());
    if (holder != null) {
      locks.add(new Held(Key.of(entry.key()), holder, Lock.waiters(client, entry.key())));
    }
  }

  private void printTable() {
    Table table = new Table("LOCK", "HELD FOR", "HOST", "PROCESS", "QUEUED", "CANDIDATE");
    long nowMillis = System.currentTimeMillis();
    for (Held lock : locks) {
      LockHolder holder = lock.holder();
      Instant since = holder.since();
      table.row(
          new String(bytes.formatOnOneLine(lock.key().toByteArray()), UTF_8),
          since == null ? "?" : Units.millis(Math.max(0, nowMillis - since.toEpochMilli())),
          requireNonNullElse(holder.host(), "?"),
          holder.pid(),
          lock.queued(),
          requireNonNullElse(holder.candidate(), ""));
    }
    table.print(shell().out());
  }

  private void printJson(Held lock) {
    LockHolder holder = lock.holder();
    Json.Fields fields =
        json -> {
          JsonLinesCodec.writeKey(json, "key", lock.key().toByteArray(), bytes.hasTuples());
          json.name("since").value(Objects.toString(holder.since(), null));
          json.name("host").value(holder.host());
          json.name("pid").value(holder.pid());
          json.name("queued").value(lock.queued());
          json.name("candidate").value(holder.candidate());
        };
    println(Json.object(fields));
  }
}
