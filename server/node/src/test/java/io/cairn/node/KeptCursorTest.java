package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnException;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Watches that store their cursor in a key, and resume from it when they are opened again. */
@Timeout(120)
class KeptCursorTest extends OwnNodeTest {
  private static final WatchOptions CARTS = WatchOptions.prefix("cart/").cursorIn("place");

  @BeforeEach
  void startNode() {
    start();
  }

  private static List<String> values(ChangeBatch batch) {
    return batch.changes().stream()
        .map(change -> new String(Objects.requireNonNull(change.value()), StandardCharsets.UTF_8))
        .toList();
  }

  private static List<String> nextValues(Changes changes) {
    List<String> values = List.of();
    while (values.isEmpty()) {
      values = values(changes.next());
    }
    return values;
  }

  @Test
  void changesWhileNobodyWatchedAreReported() {
    store.client().watch(CARTS).close();
    store.put("cart/1", "apples");
    try (Changes changes = store.client().watch(CARTS)) {
      assertThat(nextValues(changes)).containsExactly("apples");
      changes.next(); // marks the batch with the apples as processed
    }
    store.put("cart/1", "pears");
    try (Changes changes = store.client().watch(CARTS)) {
      assertThat(nextValues(changes)).containsExactly("pears");
    }
    try (Changes changes = store.client().watch(CARTS)) {
      assertThat(nextValues(changes))
          .as("nobody asked for what comes next")
          .containsExactly("pears");
    }
  }

  @Test
  void aListenerHasHandledWhatItHasReturnedFrom() {
    List<String> seen = Collections.synchronizedList(new ArrayList<>());
    Watch first = store.watch(CARTS, change -> seen.add(change.value()));
    store.put("cart/1", "apples");
    await().until(() -> seen.contains("apples"));
    first.close();
    first.ended().join();
    store.put("cart/1", "pears");
    Watch failing =
        store.watch(
            CARTS,
            change -> {
              throw new IllegalStateException(change.value());
            });
    assertThatThrownBy(() -> failing.ended().join()).hasMessageContaining("pears");
    store.watch(CARTS, change -> seen.add(change.value()));
    await().until(() -> seen.contains("pears"));
    assertThat(seen).containsExactly("apples", "pears");
  }

  private long versionOfPlace() {
    return Objects.requireNonNull(store.client().get("place".getBytes(StandardCharsets.UTF_8)))
        .version();
  }

  @Test
  void itsOwnKeyIsNoReasonToMoveOn() {
    try (Changes changes = store.client().watch(WatchOptions.all().cursorIn("place"))) {
      assertThat(nextValues(changes)).hasSize(1);
      long before = versionOfPlace();
      for (int i = 0; i < 4; i++) {
        assertThat(changes.next().changes()).isEmpty(); // an empty batch arrives every second
      }
      assertThat(versionOfPlace()).isEqualTo(before);
    }
  }

  @Test
  void aKeyWithAnotherUseIsRefused() {
    store.put("place", "not a cursor!");
    assertThatThrownBy(() -> store.client().watch(CARTS))
        .isInstanceOf(CairnException.class)
        .hasMessageContaining("The key 'place' holds no cursor");
    assertThatThrownBy(() -> store.watch(CARTS, change -> {}))
        .isInstanceOf(CairnException.class)
        .hasMessageContaining("The key 'place' holds no cursor");
  }
}
