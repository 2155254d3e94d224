package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;

/**
 * Adds up the summaries of many runs, and checks that they contained enough writes, reads and
 * faults.
 */
final class Totals {
  private static final double MICROS_PER_HOUR = 3.6e9;

  private final List<Summary> runs = new ArrayList<>();
  private final long beganNanos = System.nanoTime();

  void add(Summary run) {
    runs.add(run);
  }

  private long sum(ToLongFunction<Summary> number) {
    return runs.stream().mapToLong(number).sum();
  }

  void requireThatMuchHappened(long seeds) {
    assertThat(sum(Summary::confirmedWrites)).isGreaterThan(seeds * 50);
    assertThat(sum(Summary::conditionsMet)).isGreaterThan(seeds * 3);
    assertThat(sum(Summary::conditionsNotMet)).isGreaterThan(seeds * 3);
    assertThat(sum(Summary::transactionsDone)).isGreaterThan(seeds);
    assertThat(sum(Summary::transactionsNotDone)).isGreaterThan(seeds / 2);
    assertThat(sum(Summary::expiries)).isGreaterThan(seeds / 5);
    assertThat(sum(Summary::leaderships)).isGreaterThan(seeds * 2);
    assertThat(sum(Summary::crashes)).isGreaterThan(seeds);
    assertThat(sum(Summary::partitions)).isGreaterThan(seeds);
    assertThat(sum(Summary::pauses)).isGreaterThan(seeds / 2);
    assertThat(sum(Summary::stops)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::wipes)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::restores)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::oldCopies)).isGreaterThan(seeds / 100);
    assertThat(sum(Summary::secondProcesses)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::takeovers)).isGreaterThan(seeds / 100);
    assertThat(sum(Summary::unmounts)).isGreaterThan(seeds / 20);
    assertThat(sum(Summary::missingFolders)).isGreaterThan(seeds / 20);
    assertThat(sum(Summary::rebuilds)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::cuts)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::offersPlaced)).isGreaterThan(seeds / 14);
    assertThat(sum(Summary::offersSuperseded)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::overloads)).isGreaterThan(seeds);
    assertThat(sum(Summary::leaseReads)).isGreaterThan(seeds);
    assertThat(sum(Summary::sessionReads)).isGreaterThan(seeds / 2);
    assertThat(sum(Summary::freshReads)).isGreaterThan(seeds / 10);
    assertThat(sum(Summary::forced)).isGreaterThan(seeds / 100);
    assertThat(sum(Summary::divisions)).isGreaterThan(seeds / 5);
    assertThat(sum(Summary::merges)).isGreaterThan(seeds / 30);
    assertThat(sum(Summary::deletions)).isGreaterThan(seeds / 100);
    assertThat(sum(Summary::feedMessages)).isGreaterThan(seeds * 50);
    assertThat(sum(Summary::feedRestarts)).isGreaterThan(seeds / 4);
    assertThat(sum(Summary::feedsTrimmed)).isGreaterThan(seeds / 100);
    assertThat(sum(Summary::undecided)).isLessThan(1 + seeds / 100);
  }

  @Override
  public String toString() {
    double minutes = (System.nanoTime() - beganNanos) / 6e10;
    return String.format(
        Locale.ROOT,
        "%d events, %d operations, %d confirmed writes, %d of them with a condition, %d conditions"
            + " not met, %d transactions done, %d not done, %d keys expired, %d leaderships, %d crashes, %d stops, %d wipes, %d old"
            + " copies restored, %d of them refused, %d nodes started twice, %d of the second took over, %d data"
            + " directories and %d folders not mounted, %d rebuilds, %d cut links, %d pauses, %d"
            + " cuts of logs, %d cut off and placed again, %d superseded, %d refused for want of"
            + " room, %d read by lease, %d in a session, %d of them with a bound, %d forced leaders, %d shards made of others, %d merged, %d replicas deleted, %d messages of feeds, %d of their"
            + " restarts, %d trimmed feeds, %d undecided; %.0f seeds and %.1f"
            + " simulated hours a minute",
        sum(Summary::events),
        sum(Summary::operations),
        sum(Summary::confirmedWrites),
        sum(Summary::conditionsMet),
        sum(Summary::conditionsNotMet),
        sum(Summary::transactionsDone),
        sum(Summary::transactionsNotDone),
        sum(Summary::expiries),
        sum(Summary::leaderships),
        sum(Summary::crashes),
        sum(Summary::stops),
        sum(Summary::wipes),
        sum(Summary::restores),
        sum(Summary::oldCopies),
        sum(Summary::secondProcesses),
        sum(Summary::takeovers),
        sum(Summary::unmounts),
        sum(Summary::missingFolders),
        sum(Summary::rebuilds),
        sum(Summary::partitions),
        sum(Summary::pauses),
        sum(Summary::cuts),
        sum(Summary::offersPlaced),
        sum(Summary::offersSuperseded),
        sum(Summary::overloads),
        sum(Summary::leaseReads),
        sum(Summary::sessionReads),
        sum(Summary::freshReads),
        sum(Summary::forced),
        sum(Summary::divisions),
        sum(Summary::merges),
        sum(Summary::deletions),
        sum(Summary::feedMessages),
        sum(Summary::feedRestarts),
        sum(Summary::feedsTrimmed),
        sum(Summary::undecided),
        runs.size() / minutes,
        sum(Summary::micros) / MICROS_PER_HOUR / minutes);
  }
}
