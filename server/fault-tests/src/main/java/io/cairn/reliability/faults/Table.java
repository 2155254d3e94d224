package io.cairn.reliability.faults;

import static io.cairn.reliability.faults.Row.Part.BACKUP;
import static io.cairn.reliability.faults.Row.Part.CALLS;
import static io.cairn.reliability.faults.Row.Part.DISKS;
import static io.cairn.reliability.faults.Row.Part.LEADERS;
import static io.cairn.reliability.faults.Row.Part.NETWORK;
import static io.cairn.reliability.faults.Row.Part.PROCESSES;
import static io.cairn.reliability.faults.Row.Part.SHARDS;

import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Roles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All rows, by their groups. A plan that runs each row alone takes them in this order. */
public final class Table {
  private static final Predicate<Installation> THREE = Installation::hasSpareNode;
  private static final Predicate<Installation> OWN_DISKS = Installation::hasOwnDisks;
  private static final Predicate<Installation> LARGE_VALUES =
      installation -> !installation.isSmall();
  private static final Predicate<Installation> NEWEST = Installation::hasNewestLevel;

  private static final Predicate<Installation> MUCH_DATA =
      LARGE_VALUES
          .and(NEWEST)
          .and(installation -> installation.nodes() == 3 && installation.dataMib() > 0);

  /** Steps whose fault hits a given node. */
  @FunctionalInterface
  interface NodeSteps {
    void run(Site site, Trial trial, int victim) throws IOException, InterruptedException;
  }

  private final Map<String, List<Row>> groups = new LinkedHashMap<>();

  private Table() {
    groups.put("network", lastingFaults());
    groups.put("cluster", passingFaults());
    groups.put(
        "ordinary",
        List.of(
            Row.of("bursts", Bursts::send, CALLS).needing(LARGE_VALUES).measured(),
            Row.of("stalls", StalledReaders::stall, CALLS).needing(LARGE_VALUES).measured(),
            Row.of("rolling-restart", Restarts::inTurn, PROCESSES)));
    groups.put(
        "crashes",
        List.of(
            Row.of("kill", ProcessFaults::killAny, PROCESSES),
            Row.of("failed-sync", DiskFaults::failSyncs, PROCESSES, DISKS),
            Row.of("restarts", ProcessFaults::killInAnyOrder, PROCESSES).needing(THREE)));
    groups.put(
        "companions",
        List.of(
            Row.of("reshape", Reshaper::run, SHARDS).needing(THREE).asCompanion(),
            Row.of("backup", Backups::follow, BACKUP).needing(NEWEST).asCompanion()));
    groups.put(
        "rare",
        List.of(
            // A node that is cut off may lack acknowledged writes, and must not be the survivor.
            Row.of("salvage", Backups::salvage, PROCESSES, NETWORK, BACKUP)
                .needing(THREE.and(NEWEST)),
            Row.of("ageing", Ageing::run, PROCESSES, CALLS, BACKUP).needing(MUCH_DATA).measured(),
            Row.of("sizes", JobCosts::run, PROCESSES, CALLS, BACKUP).needing(MUCH_DATA).measured(),
            Row.of("small-heaps", SmallHeaps::run, PROCESSES, SHARDS, CALLS)
                .needing(installation -> installation.nodes() == 3 && installation.heapMib() == 256)
                .measured(),
            Row.of("crowded-heap", CrowdedHeap::run, PROCESSES, LEADERS, CALLS)
                .needing(
                    LARGE_VALUES.and(installation ->
                        installation.nodes() == 3 && installation.actualHeapMib() == 128))
                .measured()));
  }

  /** Faults that last for some seconds, under a busy load. */
  private static List<Row> passingFaults() {
    List<Row> rows =
        new ArrayList<>(
            List.of(
                Row.of("kill-all", ProcessFaults::killAll, PROCESSES),
                Row.of("pause", ProcessFaults::pause, PROCESSES),
                Row.of("slow-disk", DiskFaults::freeze, DISKS).needing(OWN_DISKS),
                Row.of("full-disk", DiskFaults::fill, DISKS).needing(OWN_DISKS),
                Row.of("power-cut", DiskFaults::cutPower, PROCESSES, DISKS).needing(OWN_DISKS),
                Row.of("split", OperatorFaults::split, SHARDS)));
    Stream.of(
            Row.of("kill-leader", ProcessFaults::killLeader, PROCESSES),
            Row.of("kill-follower", ProcessFaults::killFollower, PROCESSES),
            Row.of("kill-controller", ProcessFaults::killController, PROCESSES),
            Row.of("isolation", Partitions::isolate, NETWORK),
            Row.of("one-way", Partitions::oneWay, NETWORK),
            Row.of("pair", Partitions::pair, NETWORK),
            Row.of("cut", Partitions::reset, NETWORK),
            Row.of("delay", Partitions::delay, NETWORK),
            Row.of("sick-controller", new SickDisk(SickDisk.Symptom.HUNG_SYNCS, true), DISKS),
            Row.of("hung-syncs", new SickDisk(SickDisk.Symptom.HUNG_SYNCS, false), DISKS),
            Row.of("crawling-syncs", new SickDisk(SickDisk.Symptom.CRAWLING_SYNCS, false), DISKS),
            Row.of("hung-reads", new SickDisk(SickDisk.Symptom.HUNG_READS, false), DISKS),
            Row.of("bit-rot", BitRot::strike, PROCESSES),
            Row.of("wiped-directory", DirectoryFaults::wipe, PROCESSES),
            Row.of("old-copy", DirectoryFaults::putOldCopyBack, PROCESSES, DISKS),
            Row.of("clone", DirectoryFaults::startClone, PROCESSES),
            Row.of("missing-folder", DirectoryFaults::removeFolder, PROCESSES, DISKS),
            Row.of("new-addresses", DirectoryFaults::changeAddresses, PROCESSES),
            Row.of("transfer", OperatorFaults::transferSome, LEADERS),
            Row.of("read-lease", OperatorFaults::changeLease, LEADERS),
            Row.of("merge", OperatorFaults::merge, SHARDS),
            Row.of("membership", OperatorFaults::addAndDrain, PROCESSES, SHARDS),
            Row.of("upgrade", Restarts::upgrade, PROCESSES))
        .forEach(row -> rows.add(row.needing(THREE)));
    return rows;
  }

  /** Faults of the network that last until they can be judged. */
  private static List<Row> lastingFaults() {
    List<Row> rows = new ArrayList<>();
    rows.add(link("cold-start", HealthyLinks::coldStart));
    for (int millis : List.of(0, 2, 30, 60)) {
      rows.add(link("latency-" + millis, HealthyLinks.latency(millis)));
    }
    rows.addAll(both("paused", HealthyLinks::paused, PROCESSES));
    rows.addAll(port("peer", Cluster::peerPort));
    rows.addAll(port("metadata", Cluster::metadataPort));
    rows.addAll(port("client", cluster -> Member.CLIENT_PORT));
    rows.add(
        link(
            "peer-reject",
            atController(BrokenLinks.closedInbound(Cluster::peerPort, "reject with tcp reset"))));
    rows.add(link("cut-controller", atController(BrokenLinks::cut)));
    rows.add(link("cut-others", atOther(BrokenLinks::cut)));
    rows.add(link("cut-controller-one-end", atController(BrokenLinks::cutWithClientAtOneEnd)));
    rows.add(link("cut-others-one-end", atOther(BrokenLinks::cutWithClientAtOneEnd)));
    rows.addAll(both("isolated", BrokenLinks::isolated, NETWORK));
    rows.addAll(both("mtu", LargePackets::dropped, NETWORK));
    rows.add(link("forgotten", atController(BrokenLinks::forgotten)));
    rows.add(link("blackhole", atOther(BrokenLinks::blackholeThenKill), PROCESSES));
    rows.add(link("slow", atOther(SlowLinks::delayed)));
    rows.add(link("lossy", atOther(SlowLinks::lossy)));
    rows.add(link("flapping", atOther(SlowLinks::flapping)));
    CatchUp far = new CatchUp(5, 1_000, 6, 0.3); // TCP's slow start takes half of the time
    CatchUp near = new CatchUp(30, 2, 24, 0.7);
    rows.add(link("records-5", far::byRecords));
    rows.add(link("snapshot-5", far::bySnapshot, PROCESSES));
    rows.add(link("records-30", near::byRecords));
    rows.add(link("snapshot-30", near::bySnapshot, PROCESSES));
    rows.add(
        link("bursts-far", atController(SlowLinks::burstsToFarFollowers), CALLS)
            .needing(LARGE_VALUES));
    rows.add(link("bursts-thin", SlowLinks::burstsOverThinLinks, CALLS).needing(LARGE_VALUES));
    rows.add(link("leader-unreachable", atOther(ClientPaths::leaderUnreachable)));
    rows.add(link("nearest", atOther(ClientPaths::nearest)));
    rows.add(link("busy-2000", atOther(ClientPaths.busy(2_000)), CALLS));
    rows.add(link("busy-9000", atOther(ClientPaths.busy(9_000)), CALLS));
    // The router keeps an installation's delays and closed ports by address.
    rows.add(
        link("reused-address", atOther(ClientPaths::reusedAddress), PROCESSES)
            .needing(installation ->
                installation.roundTripMillis() == 0 && installation.probe().isEmpty()));
    rows.add(link("full-load", HealthyLinks::fullLoad, CALLS)); // last, because it may split shards
    return rows;
  }

  private static Row link(String name, Row.Steps steps, Row.Part... more) {
    Row.Part[] parts =
        Stream.concat(Stream.of(NETWORK), Stream.of(more)).distinct().toArray(Row.Part[]::new);
    return Row.of(name, steps, parts).needing(THREE).measuredOn(Installation::isLean);
  }

  private static List<Row> port(String name, ToIntFunction<Cluster> port) {
    List<Row> rows =
        new ArrayList<>(both(name + "-in", BrokenLinks.closedInbound(port, "drop"), NETWORK));
    rows.addAll(both(name + "-out", BrokenLinks.closedOutbound(port), NETWORK));
    return rows;
  }

  private static List<Row> both(String name, NodeSteps steps, Row.Part part) {
    return List.of(
        link(name + "-controller", atController(steps), part),
        link(name + "-other", atOther(steps), part));
  }

  private static Row.Steps atController(NodeSteps steps) {
    return at(Roles::controller, steps);
  }

  private static Row.Steps atOther(NodeSteps steps) {
    return at(Roles::nextVictim, steps);
  }

  private static Row.Steps at(ToIntFunction<Roles> choice, NodeSteps steps) {
    return (site, trial) -> {
      int victim = choice.applyAsInt(site.roles());
      site.roles().lead(victim);
      steps.run(site, trial, victim);
    };
  }

  /**
   * Returns rows in the order in which they are named.
   *
   * @param names of rows and groups, with commas between them. In a row's name, * stands for any
   *     text.
   */
  public static List<Row> matching(String names) {
    Map<String, List<Row>> groups = new Table().groups;
    List<Row> all = groups.values().stream().flatMap(List::stream).toList();
    List<Row> chosen = new ArrayList<>();
    for (String name : names.split(",", -1)) {
      String pattern = name.equals("all") ? ".*" : Pattern.quote(name).replace("*", "\\E.*\\Q");
      List<Row> found =
          groups.getOrDefault(
              name, all.stream().filter(row -> row.name().matches(pattern)).toList());
      if (found.isEmpty()) {
        throw new IllegalArgumentException(
            "There is no row " + name + ". The table has these groups and rows:\n" + text(groups));
      }
      chosen.addAll(found);
    }
    return chosen;
  }

  private static String text(Map<String, List<Row>> groups) {
    return groups.entrySet().stream()
        .map(group ->
            "  "
                + group.getKey()
                + ": "
                + group.getValue().stream().map(Row::name).collect(Collectors.joining(", ")))
        .collect(Collectors.joining("\n"));
  }
}
