package io.cairn.node.random;

import static io.cairn.node.random.Span.bytes;
import static io.cairn.node.random.Span.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.VersionedValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The steps that only read. One client makes all writes, so its SESSION reads must be as new as its
 * STRONG ones.
 */
final class Reads {
  private Reads() {}

  record Get(String key, ConsistencyLevel level) implements Step {
    @Override
    public void run(Run run) {
      VersionedValue found = run.client.get(bytes(key), level);
      if (level == ConsistencyLevel.EVENTUAL) {
        run.model.requireAny(key, found);
      } else {
        run.model.require(key, found);
      }
    }
  }

  record Exists(String key, ConsistencyLevel level) implements Step {
    @Override
    public void run(Run run) {
      assertThat(run.client.exists(bytes(key), level)).isEqualTo(run.model.getOrNull(key) != null);
    }
  }

  record MultiGet(ConsistencyLevel level, List<String> keys) implements Step {
    @Override
    public void run(Run run) {
      require(run.model, keys, run.client.multiGet(keys.stream().map(Span::bytes).toList(), level));
    }
  }

  static void require(Model model, List<String> keys, List<@Nullable VersionedValue> found) {
    assertThat(found).hasSameSizeAs(keys);
    for (int i = 0; i < keys.size(); i++) {
      model.require(keys.get(i), found.get(i));
    }
  }

  /**
   * @param after empty for none
   */
  record Scan(
      Span span,
      boolean reverse,
      long limit,
      String after,
      boolean keysOnly,
      ConsistencyLevel level)
      implements Step {
    static final Scan ALL = new Scan(Span.ALL, false, 0, "", false, ConsistencyLevel.STRONG);

    @Override
    public void run(Run run) {
      ScanOptions options = new ScanOptions(span.toRange(), reverse, limit, level, bytes(after));
      List<String> keys = new ArrayList<>();
      if (keysOnly) {
        try (CloseableIterator<byte[]> scan = run.client.keys(options)) {
          scan.forEachRemaining(key -> keys.add(text(key)));
        }
      } else {
        try (CloseableIterator<KeyValue> scan = run.client.scan(options)) {
          scan.forEachRemaining(entry -> {
            keys.add(text(entry.key()));
            run.model.require(text(entry.key()), entry.value());
          });
        }
      }
      assertThat(keys).isEqualTo(expected(run.model));
    }

    private List<String> expected(Model model) {
      List<Model.Write> entries = new ArrayList<>(model.in(span));
      if (reverse) {
        Collections.reverse(entries);
      }
      return entries.stream()
          .map(entry -> entry.key)
          .filter(
              key -> after.isEmpty() || (reverse ? after.compareTo(key) : key.compareTo(after)) > 0)
          .limit(limit == 0 ? Long.MAX_VALUE : limit)
          .toList();
    }
  }

  /**
   * Reads the changes that a watch has not read yet.
   *
   * @param batches the most batches with changes to read
   * @param thenClose true to continue from the saved cursor next time
   */
  record Watch(int watcher, int batches, boolean thenClose, ConsistencyLevel level)
      implements Step {
    @Override
    public void run(Run run) {
      run.watchers.get(watcher).read(batches, thenClose, level);
    }
  }
}
