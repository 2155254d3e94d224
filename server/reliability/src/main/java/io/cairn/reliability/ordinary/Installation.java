package io.cairn.reliability.ordinary;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The traits in which healthy installations differ.
 *
 * @param syncMillis added to each fsync
 * @param roundTripMillis added between any two nodes
 * @param processors each node's CPU quota; 0 for none
 * @param memoryMib each node's memory limit; 0 for none
 * @param isCold true if the load meets JVMs that have compiled nothing yet
 * @param probe the path that the load balancer checks; empty without a load balancer
 * @param probeSeconds the time between two checks
 * @param rise the number of good checks in a row that open an address
 */
record Installation(
    int nodes,
    int shards,
    int syncMillis,
    int roundTripMillis,
    double processors,
    int memoryMib,
    boolean hasTls,
    boolean isCold,
    String probe,
    int probeSeconds,
    int rise) {

  static Installation of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    return new Installation(
        pick(random, 1, 1, 2, 3, 3, 3, 4, 5),
        pick(random, 1, 1, 4, Traffic.PREFIXES),
        pick(random, 0, 0, 2, 10, 30, 60, 100),
        pick(random, 0, 0, 2, 30, 100),
        pick(random, 0.0, 0.0, 0.5, 1.0),
        pick(random, 512, 512, 1024, 1024, 0),
        random.nextBoolean(),
        random.nextBoolean(),
        pick(random, "", "/servez", "/readyz?strict"),
        pick(random, 1, 1, 5),
        pick(random, 1, 2));
  }

  /** The number of nodes that vote in the metadata quorum, which must be odd. */
  int members() {
    return nodes % 2 == 0 ? nodes - 1 : nodes;
  }

  /** True if every call can be served while any one node is stopped. */
  boolean hasSpareNode() {
    return nodes >= 3;
  }

  /** The limit of requests and responses that docs/reference/limits.md gives for such a node. */
  long inFlightLimitBytes() {
    long heapMib = memoryMib == 0 ? 1024 : memoryMib / 4;
    long usableMib = heapMib * 7 / 8; // one survivor space of the collector stays empty
    return Math.min(64, usableMib / 8) << 20;
  }

  /** The keys at which the shards after the first one begin. */
  List<String> splitKeys() {
    return IntStream.range(1, shards)
        .mapToObj(shard -> Traffic.prefix(shard * Traffic.PREFIXES / shards))
        .toList();
  }

  @SafeVarargs
  static <T> T pick(SplittableRandom random, T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
