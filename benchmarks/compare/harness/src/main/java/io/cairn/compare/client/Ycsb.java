package io.cairn.compare.client;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** YCSB's workloads A, B and C: their share of reads, and their popular keys. */
public final class Ycsb {
  private static final Map<Operation, Double> GETS =
      Map.of(Operation.YCSB_A, 0.5, Operation.YCSB_B, 0.95, Operation.YCSB_C, 1.0);

  private static final double ZIPF_EXPONENT = 0.99;

  private Ycsb() {}

  /** Returns a call that is a get or a put, by chance. A put replaces the whole value. */
  public static Call mix(Operation workload, Call get, Call put) {
    Double gets = GETS.get(workload);
    if (gets == null) {
      throw new IllegalArgumentException(workload + " is no workload of YCSB");
    }
    return (key, value, answer) ->
        (ThreadLocalRandom.current().nextDouble() < gets ? get : put).start(key, value, answer);
  }

  /** Draws indexes of keys: by Zipf's law for a workload of YCSB, otherwise evenly. */
  static IntSupplier keys(Operation operation, int count) {
    if (!GETS.containsKey(operation)) {
      return () -> ThreadLocalRandom.current().nextInt(count);
    }
    double[] sums = new double[count];
    Arrays.setAll(sums, rank -> Math.pow(rank + 1, -ZIPF_EXPONENT));
    Arrays.parallelPrefix(sums, Double::sum);
    List<Integer> byRank = IntStream.range(0, count).boxed().collect(Collectors.toList());
    Collections.shuffle(byRank, new Random(count)); // popular keys are not neighbours
    return () -> {
      int found =
          Arrays.binarySearch(sums, ThreadLocalRandom.current().nextDouble(sums[count - 1]));
      return byRank.get(found < 0 ? -found - 1 : found);
    };
  }
}
