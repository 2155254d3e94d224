package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class OpenScansTest {
  private final List<String> lost = new ArrayList<>();
  private long nowNanos = Long.MAX_VALUE; // time may overflow
  private final Admission admission = new Admission(Account.fixed(100));
  private final OpenScans scans = new OpenScans(2, admission, () -> nowNanos);

  private OpenScans.Place take(String name) {
    OpenScans.Place place = Objects.requireNonNull(scans.takeOrNull());
    place.onLost(() -> lost.add(name));
    return place;
  }

  private void pass(long millis) {
    nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  @Test
  void onlyAScanThatIsUnreadForTooLongIsEnded() {
    AtomicLong time = new AtomicLong();
    OpenScans two = new OpenScans(2, admission, time::get);
    OpenScans.Place unread = Objects.requireNonNull(two.takeOrNull());
    OpenScans.Place slow = Objects.requireNonNull(two.takeOrNull());
    unread.onIdle();
    time.set(10);
    slow.onIdle();
    two.endIdle(10);
    assertThat(unread.isLost()).isTrue();
    assertThat(slow.isLost()).isFalse();
    assertThat(two.count()).isOne();
  }

  @Test
  void withoutSpareHeapIdleScansKeepOnlyAQuarterOfTheLimit() {
    for (int bytes : List.of(70, 20)) {
      assertThat(admission.enterOrRefuse(bytes)).isNull();
      OpenScans.Place place = take("of " + bytes);
      place.holds(new Share(admission, bytes));
      place.onIdle();
      pass(1_000);
    }

    admission.onTick(nowNanos);

    assertThat(lost).containsExactly("of 70");
  }

  @Test
  void scansThatAreReadKeepTheirPlaces() {
    OpenScans.Place first = take("first");
    OpenScans.Place second = take("second");
    first.onIdle();
    pass(999);
    assertThat(scans.takeOrNull()).isNull();

    first.onRead();
    pass(60_000);
    assertThat(scans.takeOrNull()).isNull();
    assertThat(lost).isEmpty();

    second.giveBack();
    second.giveBack();
    take("third");
    assertThat(scans.takeOrNull()).isNull();
    assertThat(scans.count()).isEqualTo(2);
  }

  @Test
  void theScanThatWasNotReadForLongestLosesItsPlace() {
    OpenScans.Place first = take("first");
    OpenScans.Place second = take("second");
    second.onIdle();
    pass(1);
    first.onIdle();
    pass(1_000);
    second.onIdle(); // still idle, so its idle time is not reset

    take("third");
    assertThat(lost).containsExactly("second");
    assertThat(second.isLost()).isTrue();
    second.giveBack(); // frees nothing: the third scan has its place

    take("fourth");
    assertThat(lost).containsExactly("second", "first");
    assertThat(scans.takeOrNull()).isNull();
  }
}
