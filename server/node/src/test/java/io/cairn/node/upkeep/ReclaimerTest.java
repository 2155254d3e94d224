package io.cairn.node.upkeep;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.KeyValueStore.GarbageState;
import io.cairn.storage.StoreStatistics;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReclaimerTest {
  private static final long GIB = 1 << 30;

  private long nanos;
  private final Reclaimer reclaimer = new Reclaimer(() -> nanos);

  /** A store of 1 GiB. A compaction takes a second, and a step of a search 100 ms. */
  private final class Store {
    long deletedBytes;
    boolean isBehind;
    GarbageState left = GarbageState.DONE;
    int compactions;
    int steps;

    @SuppressWarnings("ReferenceEquality") // identity is meant
    final KeyValueStore store =
        Reflection.newProxy(
            KeyValueStore.class,
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "hashCode" -> hashCode();
                  case "equals" -> proxy == arguments[0];
                  case "fitCompactions" -> isBehind;
                  case "openCursors" -> List.of();
                  case "deletedBytes" -> deletedBytes;
                  case "statistics" -> new StoreStatistics(GIB, 0, 0, 0);
                  case "reclaim" -> {
                    nanos += SECONDS.toNanos(1);
                    yield ++compactions;
                  }
                  case "collectGarbage" -> {
                    nanos += MILLISECONDS.toNanos(100);
                    steps++;
                    yield left;
                  }
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private void tenMinutes(List<Store> stores, long freeBytes, boolean isShort) {
    for (long end = nanos + SECONDS.toNanos(600); nanos < end; nanos += SECONDS.toNanos(1)) {
      reclaimer.takeTurns(stores.stream().map(each -> each.store).toList(), freeBytes, isShort);
    }
  }

  @Test
  void fewDeletedKeysWaitUntilTheDiskIsShortOfSpaceButHasRoomForAFlush() {
    Store store = new Store();
    store.deletedBytes = GIB / 100;
    tenMinutes(List.of(store), GIB, false);
    tenMinutes(List.of(store), 0, true);
    assertThat(store.compactions).isZero();
    tenMinutes(List.of(store), GIB, true);
    assertThat(store.compactions).isGreaterThan(100);
  }

  @Test
  void aStoreWithoutRoomForItsOwnCompactionsGetsTurnsInAHurry() {
    Store store = new Store();
    tenMinutes(List.of(store), GIB, false);
    assertThat(store.compactions).isZero();
    store.isBehind = true;
    tenMinutes(List.of(store), GIB, false);
    assertThat(store.compactions).isGreaterThan(100);
  }

  @Test
  void searchesThatFindLittleShareALittleTimeAndDelayNoCompaction() {
    List<Store> stores = Stream.generate(Store::new).limit(20).toList();
    stores.forEach(store -> store.left = GarbageState.MORE_TO_SEARCH);
    Store expiring = stores.get(19);
    expiring.deletedBytes = GIB / 2;
    tenMinutes(stores, GIB, false);
    assertThat(stores).allMatch(store -> store.steps > 0);
    assertThat(stores.stream().mapToInt(store -> store.steps).sum()).isLessThan(150);
    assertThat(expiring.compactions).isBetween(25, 30);
  }

  @Test
  void garbageGetsMostOfTheTimeButNotTheTurnsOfOthers() {
    Store renewed = new Store();
    renewed.left = GarbageState.MORE_GARBAGE;
    Store expiring = new Store();
    expiring.deletedBytes = GIB / 2;
    tenMinutes(List.of(renewed, expiring), GIB, false);
    assertThat(renewed.steps).isGreaterThan(4_500);
    assertThat(expiring.compactions).isGreaterThan(10);
  }
}
