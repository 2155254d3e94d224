package io.cairn.reliability.faults;

import static io.cairn.reliability.bed.Installation.pick;

import com.google.protobuf.ByteString;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.faults.Outcomes.Outcome;
import io.cairn.reliability.load.Senders;
import io.cairn.rig.Waits;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Bursts of calls within a node's limits, from plain stubs that never retry. None may be refused
 * needlessly.
 */
final class Bursts {
  private static final int BURSTS = 8;

  /**
   * Calls that are sent at once.
   *
   * @param prefix that of the keys
   */
  private record Burst(
      int calls, int valueBytes, String prefix, int deadlineSeconds, Consistency level) {
    /**
     * Stays below half of the node's limit, which leaves room for forwarding and the other calls.
     */
    static Burst draw(SplittableRandom random, long inFlightLimitBytes) {
      int valueBytes = pick(random, 10, 1_000, 20_000, 20_000, 200_000, 1 << 20);
      long fitting = inFlightLimitBytes / 2 / (valueBytes + 1_000);
      return new Burst(
          (int) Math.min(fitting, pick(random, 20, 100, 100, 500, 2_000)),
          valueBytes,
          pick(random, Keys.home(1), Keys.home(1), Keys.SPREAD),
          pick(random, 1, 2, 5, 5, 15, 60),
          random.nextInt(4) == 0
              ? Consistency.CONSISTENCY_EVENTUAL
              : Consistency.CONSISTENCY_STRONG);
    }
  }

  private final Site site;
  private final Trial trial;
  private final Burst burst;
  private List<String> keys = List.of();

  private Bursts(Site site, Trial trial) {
    this.site = site;
    this.trial = trial;
    burst = Burst.draw(trial.random(), site.installation().inFlightLimitBytes());
  }

  static void send(Site site, Trial trial) {
    for (int i = 0; i < BURSTS; i++) {
      Bursts one = new Bursts(site, trial);
      trial.tell(
          one.burst + "; " + one.judge("puts", one::put) + "; " + one.judge("gets", one::get));
      Waits.pauseMillis(pick(trial.random(), 500, 1_500, 2_500));
    }
  }

  private String judge(String kind, DoubleFunction<Outcomes> calls) {
    Outcomes outcomes = calls.apply(burst.deadlineSeconds());
    if (trial.round().hasOneRow()) {
      outcomes
          .needlessFailure(calls)
          .ifPresent(failure -> trial.expect(false, kind + " failed needlessly " + failure));
    }
    return kind
        + " in "
        + Trial.number(outcomes.slowestSeconds())
        + " s, "
        + outcomes.failures().size()
        + " failed";
  }

  /** Uses new keys, because a put that has timed out may still be under way. */
  private Outcomes put(double deadlineSeconds) {
    keys = Stream.generate(() -> trial.bulk().newKey(burst.prefix())).limit(burst.calls()).toList();
    boolean isDurable = burst.level() == Consistency.CONSISTENCY_STRONG;
    return forAll(
        deadlineSeconds,
        key ->
            trial
                .bulk()
                .write(
                    key,
                    burst.valueBytes(),
                    isDurable,
                    Senders.of(stub(deadlineSeconds), burst.level())));
  }

  private Outcomes get(double deadlineSeconds) {
    GetRequest.Builder get = GetRequest.newBuilder().setConsistency(burst.level());
    return forAll(
        deadlineSeconds,
        key ->
            Senders.future(
                stub(deadlineSeconds).get(get.setKey(ByteString.copyFromUtf8(key)).build())));
  }

  private Outcomes forAll(double deadlineSeconds, Function<String, CompletableFuture<?>> call) {
    List<CompletableFuture<Outcome>> calls =
        keys.stream().map(key -> Outcome.of(() -> call.apply(key))).toList();
    return new Outcomes(deadlineSeconds, calls.stream().map(CompletableFuture::join).toList());
  }

  private KvGrpc.KvFutureStub stub(double deadlineSeconds) {
    KvGrpc.KvFutureStub stub = KvGrpc.newFutureStub(site.balancer().next());
    return deadlineSeconds == 0
        ? stub
        : stub.withDeadlineAfter((long) deadlineSeconds, TimeUnit.SECONDS);
  }
}
