package io.cairn.reliability.bed;

import com.google.common.collect.Maps;
import io.cairn.node.config.CairnVersion;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The traits in which installations differ. All of them are healthy.
 *
 * @param shards 1, or about the number of shards at the start: each home and the idle keys get one
 *     in any case
 * @param syncMillis added to each fsync
 * @param roundTripMillis added between any two nodes
 * @param processors each node's CPU quota; 0 for none
 * @param memoryMib each node's memory limit; 0 for none
 * @param isCold true if the JVMs also run their optimizing compiler, which a short run cannot wait
 *     for
 * @param probe the path that the load balancer checks; empty without a load balancer
 * @param probeSeconds the time between two checks
 * @param rise the number of good checks in a row that open an address
 * @param isSmall true for small segments, buffers and caches, so that faults meet flushes and
 *     trimming
 * @param level the feature level at the start
 * @param heapMib 0 for the heap that the launcher chooses
 * @param dataMib the bulk data that a row brings; no seed draws any
 */
public record Installation(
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
    int rise,
    Disk disk,
    boolean isSmall,
    int level,
    int heapMib,
    int dataMib) {
  public static final int NEWEST_LEVEL = CairnVersion.release().newestLevel();

  /**
   * With this trait set to true, the traits that are not named are those of {@link #PLAIN_TRAITS}.
   */
  private static final String PLAIN = "plain";

  private static final String PLAIN_TRAITS =
      "nodes=3 shards=4 sync=0 round-trip=0 processors=0 memory=0 tls=false cold=false probe= disk=machine small=false level="
          + NEWEST_LEVEL;

  private static final int MAX_DRAWS = 1_000;

  /** Where the nodes keep their data. */
  public enum Disk {
    /**
     * In memory, so that no disk affects the figures. It would count against a memory limit, so no
     * seed draws it.
     */
    MEMORY,
    /** In the folder of the run. */
    MACHINE,
    /** In a file system for each node, which can fill up, freeze and lose its power. */
    EXT4,
    XFS
  }

  public Installation {
    if (nodes < 1 || nodes > 5 || shards < 1) {
      throw new IllegalArgumentException(
          "An installation has 1 to 5 nodes, and at least one shard.");
    }
  }

  /**
   * Returns the seed's first installation that is suitable; none if there is hardly any.
   *
   * @param fixed the traits that are not drawn
   */
  public static Optional<Installation> of(
      long seed, Map<String, String> fixed, Predicate<Installation> isSuitable) {
    SplittableRandom random = new SplittableRandom(seed);
    return Stream.generate(() -> of(traits(random, fixed)))
        .limit(MAX_DRAWS)
        .filter(isSuitable)
        .findFirst();
  }

  /** New traits go last, so that a seed keeps its other ones. */
  private static Map<String, String> traits(SplittableRandom random, Map<String, String> fixed) {
    Map<String, Object> traits = new LinkedHashMap<>();
    traits.put("nodes", pick(random, 1, 1, 2, 3, 3, 3, 4, 5));
    traits.put("shards", pick(random, 1, 1, 4, 16));
    traits.put("sync", pick(random, 0, 0, 2, 10, 30, 60, 100));
    traits.put("round-trip", pick(random, 0, 0, 2, 30, 100));
    traits.put("processors", pick(random, 0.0, 0.0, 0.5, 1.0));
    traits.put("memory", pick(random, 512, 512, 1024, 1024, 0));
    traits.put("tls", random.nextBoolean());
    traits.put("cold", random.nextBoolean());
    traits.put("probe", pick(random, "", "/servez", "/readyz?strict"));
    traits.put("probe-seconds", pick(random, 1, 1, 5));
    traits.put("rise", pick(random, 1, 2));
    traits.put("disk", pick(random, Disk.MACHINE, Disk.EXT4, Disk.EXT4, Disk.XFS));
    traits.put("small", random.nextBoolean());
    traits.put("level", random.nextInt(6) == 0 ? 1 : NEWEST_LEVEL);
    traits.put("heap", 0);
    traits.put("data", 0);
    traits.put(PLAIN, false);
    for (String name : fixed.keySet()) {
      if (!traits.containsKey(name)) {
        throw new IllegalArgumentException(
            "There is no trait " + name + ", only " + traits.keySet() + ".");
      }
    }
    if (Boolean.parseBoolean(fixed.get(PLAIN))) {
      Stream.of(PLAIN_TRAITS.split(" "))
          .map(word -> word.split("=", 2))
          .forEach(word -> traits.put(word[0], word[1]));
    }
    traits.putAll(fixed);
    return Maps.transformValues(traits, String::valueOf);
  }

  private static Installation of(Map<String, String> traits) {
    UnaryOperator<String> text = name -> Objects.requireNonNull(traits.get(name));
    ToIntFunction<String> number = name -> Integer.parseInt(text.apply(name));
    return new Installation(
        number.applyAsInt("nodes"),
        number.applyAsInt("shards"),
        number.applyAsInt("sync"),
        number.applyAsInt("round-trip"),
        Double.parseDouble(text.apply("processors")),
        number.applyAsInt("memory"),
        Boolean.parseBoolean(text.apply("tls")),
        Boolean.parseBoolean(text.apply("cold")),
        text.apply("probe"),
        number.applyAsInt("probe-seconds"),
        number.applyAsInt("rise"),
        Disk.valueOf(text.apply("disk").toUpperCase(Locale.ROOT)),
        Boolean.parseBoolean(text.apply("small")),
        number.applyAsInt("level"),
        number.applyAsInt("heap"),
        number.applyAsInt("data"));
  }

  /** The number of nodes that vote in the metadata quorum, which must be odd. */
  int members() {
    return nodes % 2 == 0 ? nodes - 1 : nodes;
  }

  /** True if every call can be served while any one node is stopped. */
  public boolean hasSpareNode() {
    return nodes >= 3;
  }

  public boolean hasNewestLevel() {
    return level == NEWEST_LEVEL;
  }

  public boolean hasOwnDisks() {
    return disk == Disk.EXT4 || disk == Disk.XFS;
  }

  /**
   * True if nothing but the network can slow the nodes down, and all of Cairn's settings have their
   * defaults.
   */
  public boolean isLean() {
    return disk == Disk.MEMORY
        && nodes == members()
        && shards > 1
        && syncMillis == 0
        && roundTripMillis == 0
        && processors == 0
        && memoryMib == 0
        && heapMib == 0
        && !isCold
        && !isSmall
        && probe.isEmpty();
  }

  /** The load pauses so many times as long, which leaves the processors to the bulk data. */
  public int loadPauses() {
    return dataMib > 0 ? 4 : 1;
  }

  /** The heap that a node ends up with. */
  public int actualHeapMib() {
    if (heapMib > 0) {
      return heapMib;
    }
    if (memoryMib > 0) {
      return memoryMib / 4;
    }
    return isSmall ? 256 : 1024;
  }

  /** The limit of requests and responses that docs/reference/limits.md gives for such a node. */
  public long inFlightLimitBytes() {
    long usableMib = actualHeapMib() * 7L / 8; // one survivor space of the collector stays empty
    return Math.min(64, usableMib / 8) << 20;
  }

  /** Returns the prefixes of the homes; see {@link Keys}. */
  public List<String> homes() {
    return IntStream.rangeClosed(1, Math.max(3, nodes)).mapToObj(Keys::home).toList();
  }

  /** The keys at which the shards after the first one begin. */
  List<String> splitKeys() {
    List<String> keys = new ArrayList<>();
    if (shards > 1) {
      IntStream.rangeClosed(2, homes().size()).forEach(home -> keys.add(Integer.toString(home)));
      keys.addAll(Keys.spreadSplits(shards - homes().size()));
      IntStream.range(0, dataMib > 0 ? Keys.DOCUMENT_PARTS : 0)
          .mapToObj(Keys::documents)
          .forEach(keys::add);
      keys.add(Keys.IDLE);
    }
    return keys;
  }

  @SafeVarargs
  public static <T> T pick(SplittableRandom random, T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
