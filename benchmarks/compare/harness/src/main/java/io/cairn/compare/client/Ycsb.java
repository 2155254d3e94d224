package io.cairn.compare.client;

import io.cairn.rig.load.Operations;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/** YCSB's workloads A, B, C and E: their share of reads, and their popular keys. */
final class Ycsb {
  private static final Set<Operation> WORKLOADS = EnumSet.range(Operation.YCSB_A, Operation.YCSB_E);
  private static final double ZIPF_EXPONENT = 0.99;
  private static final int LONGEST_SCAN = 100;

  /** A prime above every count of keys. Multiplying by it scatters the ranks over all keys. */
  private static final long SCATTER = 2_654_435_761L;

  private Ycsb() {}

  /** Returns operations that are reads or puts, by chance. A put replaces the whole value. */
  static Operations mix(Operation workload, Operations read, Operations put) {
    double puts = workload.writtenKeys();
    return (number, answer) ->
        (ThreadLocalRandom.current().nextDouble() < puts ? put : read).start(number, answer);
  }

  /** Returns scans of random lengths that begin at the drawn keys. */
  static Operations scans(GroupCall scan, Dataset data, IntSupplier keys) {
    return (number, answer) -> {
      int from = keys.getAsInt();
      int length = 1 + ThreadLocalRandom.current().nextInt(LONGEST_SCAN);
      scan.start(data.range(from, Math.min(from + length, data.size())), answer);
    };
  }

  /** Draws indexes of keys: by Zipf's law for a workload of YCSB, otherwise evenly. */
  static IntSupplier keys(Operation operation, int count) {
    if (!WORKLOADS.contains(operation)) {
      return () -> ThreadLocalRandom.current().nextInt(count);
    }
    // The method of Gray et al., which YCSB uses too. It needs no table.
    double all = weightOfFirst(count);
    double two = weightOfFirst(2);
    double eta = (1 - Math.pow(2.0 / count, 1 - ZIPF_EXPONENT)) / (1 - two / all);
    return () -> {
      double share = ThreadLocalRandom.current().nextDouble();
      long rank =
          share * all < two
              ? (long) (share * all)
              : (long) (count * Math.pow(eta * share - eta + 1, 1 / (1 - ZIPF_EXPONENT)));
      return (int) ((rank + 1) * SCATTER % count);
    };
  }

  private static double weightOfFirst(int ranks) {
    return IntStream.rangeClosed(1, ranks)
        .mapToDouble(rank -> Math.pow(rank, -ZIPF_EXPONENT))
        .sum();
  }
}
