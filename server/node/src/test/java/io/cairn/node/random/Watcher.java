package io.cairn.node.random;

import static io.cairn.node.random.Span.bytes;
import static io.cairn.node.random.Span.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.WatchOptions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A watch that is closed and resumed again and again. It must get each write of its keys once, and
 * those of one key in order. Only a merge or a move excuses a FEED_TRIMMED. It then begins anew.
 */
final class Watcher {
  private final CairnClient client;
  private final Model model;
  private final List<Span> spans;
  private final @Nullable Reshaper reshaper;

  /** By key, the writes that have not arrived yet. No queue is empty. */
  private final Map<String, Deque<Model.Write>> due = new TreeMap<>();

  /** The keys that exist according to the changes so far. */
  private final Set<String> keys = new TreeSet<>();

  private @Nullable Changes open;
  private byte @Nullable [] cursor;
  private int lostLogsAtBegin;
  private int begins;
  private int resumes;
  private int changes;

  Watcher(CairnClient client, Model model, List<Span> spans, @Nullable Reshaper reshaper) {
    this.client = client;
    this.model = model;
    this.spans = spans;
    this.reshaper = reshaper;
    model.listen(this::expect);
  }

  private void expect(Model.Write write) {
    if (isWatched(write.key)) {
      due.computeIfAbsent(write.key, key -> new ArrayDeque<>()).add(write);
    }
  }

  private boolean isWatched(String key) {
    return spans.stream().anyMatch(span -> span.contains(key));
  }

  /** The number of times that the watch has continued from a saved cursor. */
  int resumes() {
    return resumes;
  }

  /** The number of changes that were compared, without the entries of copies. */
  int changes() {
    return changes;
  }

  /** Reads until nothing is due, or this number of batches has had changes. */
  void read(int batches, boolean thenClose, ConsistencyLevel level) {
    WatchOptions options =
        WatchOptions.in(spans.stream().map(Span::toRange).toArray(KeyRange[]::new)).at(level);
    try {
      if (open == null && cursor == null) {
        begin(options, thenClose);
      } else if (open == null) {
        open = client.watch(options.from(Objects.requireNonNull(cursor)));
        resumes++;
      }
      for (int i = 0; i < batches && !due.isEmpty(); i++) {
        nextWithNews(false);
      }
    } catch (CairnException failed) {
      if (failed.reason() != Failure.FEED_TRIMMED || lostLogs() == lostLogsAtBegin) {
        throw failed;
      }
      forget();
      read(batches, thenClose, level);
    }
    if (thenClose) {
      close();
    }
  }

  private int lostLogs() {
    return reshaper == null ? 0 : reshaper.lostLogs();
  }

  /**
   * Begins with a copy, and every third time without.
   *
   * @param resumesCopy true to continue the copy from a cursor after each batch
   */
  private void begin(WatchOptions options, boolean resumesCopy) {
    lostLogsAtBegin = lostLogs();
    if (reshaper != null) {
      reshaper.awaitReplicas(); // otherwise a replica may rightly begin with older changes
    }
    due.clear();
    keys.clear();
    List<Model.Write> entries =
        model.in(Span.ALL).stream().filter(entry -> isWatched(entry.key)).toList();
    if (++begins % 3 == 0) {
      entries.forEach(entry -> keys.add(entry.key));
      open = client.watch(options);
      return;
    }
    entries.forEach(this::expect);
    open = client.watch(options.snapshotFirst());
    while (nextWithNews(true).isCopying()) {
      if (resumesCopy) {
        close();
        open = client.watch(options.from(Objects.requireNonNull(cursor)));
      }
    }
    assertThat(due).as("entries that the copy lacks").isEmpty();
  }

  /** Takes batches until one has changes, or ends the copy. */
  private ChangeBatch nextWithNews(boolean isCopying) {
    long endNanos = System.nanoTime() + Run.PATIENCE.toNanos();
    while (System.nanoTime() - endNanos < 0) {
      ChangeBatch batch = Objects.requireNonNull(open).next(Run.PATIENCE);
      if (batch != null) {
        batch.changes().forEach(change -> take(change, isCopying));
        cursor = batch.cursor();
        if (!batch.changes().isEmpty() || (isCopying && !batch.isCopying())) {
          return batch;
        }
      }
    }
    throw new AssertionError("The watch of " + spans + " still waits for " + due.values());
  }

  private void take(Change change, boolean isCopying) {
    if (change.type() != Change.Type.RANGE_DELETE) {
      take(text(change.key()), change, isCopying);
      return;
    }
    // The model records a clear only for the keys that exist.
    for (String key : List.copyOf(keys)) {
      if (change.concerns(bytes(key))) {
        take(key, change, isCopying);
      }
    }
  }

  private void take(String key, Change change, boolean isCopying) {
    Deque<Model.Write> writes = due.get(key);
    if (writes == null) {
      throw new AssertionError("The watch of " + spans + " did not expect " + change);
    }
    Model.Write expected = writes.remove();
    if (writes.isEmpty()) {
      due.remove(key);
    }
    byte[] value = change.value();
    assertThat(change.type())
        .as("the watch of %s expects %s, and gets %s", spans, expected, change)
        .isEqualTo(isCopying ? Change.Type.ENTRY : expected.type);
    assertThat(value == null ? null : text(value))
        .as("the watch of %s expects %s, and gets %s", spans, expected, change)
        .isEqualTo(expected.value);
    expected.requireVersion(change.version());
    if (value == null) {
      keys.remove(key);
    } else {
      keys.add(key);
    }
    changes += isCopying ? 0 : 1;
  }

  private void close() {
    if (open != null) {
      open.close();
      open = null;
    }
  }

  /** Ends the watch. The next read begins a new one. */
  void forget() {
    close();
    cursor = null;
  }
}
