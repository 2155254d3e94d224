package io.cairn.reliability.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LedgerTest {
  private static final String KEY = "kept/7";

  private record Stored(byte @Nullable [] value, long version) {}

  private final Map<String, Stored> store = new HashMap<>();
  private Ledger ledger = new Ledger("kept/", 0);
  private long versions;

  @Test
  void aConfirmedWriteMustBeThereWithItsValueAndVersion() {
    Stored older = write(20, true);
    Stored confirmed = write(20, true);
    assertThat(wrongWith(confirmed)).isEmpty();
    assertThat(wrongWith(null)).singleElement().asString().contains("is absent");
    assertThat(wrongWith(older)).hasSize(1);
    assertThat(wrongWith(new Stored(confirmed.value(), confirmed.version() + 1))).hasSize(1);
    Objects.requireNonNull(confirmed.value())[19] ^= 1;
    assertThat(wrongWith(confirmed)).hasSize(1);
  }

  @Test
  void aConfirmedDeleteMustHaveHappened() {
    Stored put = write(20, true);
    write(Ledger.DELETE, true);
    assertThat(wrongWith(null)).isEmpty();
    assertThat(wrongWith(put)).hasSize(1);
  }

  @Test
  void aFailedWriteThatWasGoneMustNotComeBack() {
    Stored confirmed = write(20, true);
    Stored failed = write(20, false);
    assertThat(wrongWith(confirmed)).isEmpty();
    assertThat(wrongWith(failed)).hasSize(1);
  }

  @Test
  void aFailedWriteThatWasThereMustStay() {
    Stored confirmed = write(20, true);
    Stored failed = write(20, false);
    assertThat(wrongWith(failed)).isEmpty();
    assertThat(wrongWith(confirmed)).hasSize(1);
  }

  @Test
  void inAClusterAFailedWriteMayArriveLate() {
    ledger = new Ledger("kept/", Integer.MAX_VALUE);
    Stored confirmed = write(20, true);
    write(Ledger.DELETE, false);
    assertThat(wrongWith(confirmed)).isEmpty();
    assertThat(wrongWith(null)).isEmpty();
    assertThat(wrongWith(confirmed)).hasSize(1);
  }

  @Test
  void aFailedWriteDoesNotExcuseTheLossOfALaterConfirmedOne() {
    ledger = new Ledger("kept/", Integer.MAX_VALUE);
    Stored failed = write(20, false);
    Stored confirmed = write(20, true);
    assertThat(wrongWith(failed)).hasSize(1);

    Stored arrivedLate = new Stored(failed.value(), confirmed.version() + 1);
    assertThat(wrongWith(arrivedLate)).isEmpty();
  }

  @Test
  void aKeyThatWasNeverWrittenIsWrongIfItHasTheLedgersName() {
    store.put("other/1", new Stored(new byte[1], 1));
    assertThat(wrongWith(new Stored(new byte[1], 1))).containsExactly(KEY + " was never written");
  }

  /** Returns what the store has if it applies the write. */
  private Stored write(int bytes, boolean isConfirmed) {
    List<Stored> sent = new ArrayList<>();
    var _ =
        ledger.write(
            KEY,
            bytes,
            true,
            (key, value) -> {
              sent.add(new Stored(value, ++versions));
              return isConfirmed
                  ? CompletableFuture.completedFuture(versions)
                  : CompletableFuture.failedFuture(new IOException());
            });
    return sent.getFirst();
  }

  private List<String> wrongWith(@Nullable Stored stored) {
    store.compute(KEY, (key, old) -> stored);
    return ledger.check(
        versions == 0 ? List.of() : List.of(KEY),
        visitor ->
            store.forEach((key, each) ->
                visitor.accept(key, Objects.requireNonNull(each.value()), each.version())));
  }
}
