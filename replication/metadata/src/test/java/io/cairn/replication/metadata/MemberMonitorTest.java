package io.cairn.replication.metadata;

import static io.cairn.replication.metadata.MemberMonitor.TICKS_PER_SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MemberMonitorTest {
  private final MemberMonitor watch = new MemberMonitor(new Network());

  @SuppressWarnings("UndefinedEquals") // identity is meant
  private final Map<CompletableFuture<Boolean>, Integer> dueTicks = new HashMap<>();

  private final Set<Long> dead = new HashSet<>();
  private boolean blackhole;
  private boolean paused;
  private boolean wasUnreached;
  private int roundTripTicks;
  private int now;
  private int scouts;
  private int replacements;

  @Test
  void anyDeadConnectionIsReplacedWithoutAnAlarm() {
    for (long connection = 0; connection < 3; connection++) {
      pass(5);
      dead.add(connection);
      pass(5);
      assertThat(dead).isEmpty();
    }
    assertThat(replacements).isEqualTo(3);
    assertThat(wasUnreached).isFalse();
  }

  @Test
  void aBlackholeIsReportedForAsLongAsItLasts() {
    pass(5);
    blackhole = true;
    dead.addAll(List.of(0L, 1L, 2L));
    pass(2);
    assertThat(wasUnreached).isFalse();
    pass(1);
    assertThat(watch.isUnreached()).isTrue();
    pass(60);
    blackhole = false;
    pass(1);
    assertThat(watch.isUnreached()).isFalse();
    assertThat(replacements).isOne();
  }

  @Test
  void aDistantMemberIsLeftAlone() {
    roundTripTicks = TICKS_PER_SECOND + 1;
    pass(60);
    assertThat(scouts).isZero();
    assertThat(wasUnreached).isFalse();
  }

  @Test
  void aMemberThatPausesKeepsItsConnections() {
    pass(5);
    paused = true;
    pass(20);
    paused = false;
    pass(30);
    assertThat(replacements).isZero();
    assertThat(watch.isUnreached()).isFalse();
  }

  private void pass(int seconds) {
    for (int end = now + seconds * TICKS_PER_SECOND; now < end; now++) {
      dueTicks.forEach((answer, due) -> {
        if (due <= now && !paused) {
          answer.complete(true);
        }
      });
      watch.tick();
      wasUnreached |= watch.isUnreached();
    }
  }

  private final class Network implements MemberMonitor.Connections {
    @Override
    public CompletableFuture<Boolean> probe(long number) {
      return call(dead.contains(number % 3), roundTripTicks);
    }

    @Override
    public CompletableFuture<Boolean> scout() {
      scouts++;
      return call(blackhole, 4 * roundTripTicks);
    }

    private CompletableFuture<Boolean> call(boolean lost, int ticks) {
      CompletableFuture<Boolean> answer = new CompletableFuture<>();
      dueTicks.put(answer, lost ? Integer.MAX_VALUE : now + ticks);
      return answer;
    }

    @Override
    public void connect() {}

    @Override
    public void replace() {
      replacements++;
      dead.clear();
    }
  }
}
