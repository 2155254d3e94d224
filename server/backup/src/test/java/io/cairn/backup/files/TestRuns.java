package io.cairn.backup.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.util.List;

/** Writes runs without a cluster. Their cuts have two ranges, which meet at the key "m". */
public final class TestRuns {

  private TestRuns() {}

  public static StoredChange put(String key, String value, long version) {
    return put(key, value, version, 0);
  }

  public static StoredChange put(String key, String value, long version, long expiresMillis) {
    return StoredChange.entry(key.getBytes(UTF_8), value.getBytes(UTF_8), version, expiresMillis);
  }

  public static StoredChange delete(String key, long version) {
    return new StoredChange(StoredChange.Kind.DELETE, key.getBytes(UTF_8), new byte[0], version, 0);
  }

  public static StoredChange clear(String start, String end, long version) {
    return new StoredChange(
        StoredChange.Kind.RANGE_DELETE, start.getBytes(UTF_8), end.getBytes(UTF_8), version, 0);
  }

  /** Stores the changes as one part, and then a cut with these bounds. */
  public static void cut(
      RunWriter run, long timeMillis, long low, long high, StoredChange... changes)
      throws IOException {
    for (StoredChange change : changes) {
      run.add(change);
    }
    Key middle = Key.of("m".getBytes(UTF_8));
    List<Span> spans =
        List.of(
            new Span(new Range(Key.EMPTY, middle), new Bound(0, 1, low)),
            new Span(new Range(middle, Key.EMPTY), new Bound(1, 1, high)));
    run.flush(RunWriter.NO_CURSOR);
    run.cutAfterFlush(
        new StoredCut(
            timeMillis,
            new BackupOrigin("cluster", "", List.of()),
            Frontier.of(spans),
            0,
            List.of()));
  }
}
