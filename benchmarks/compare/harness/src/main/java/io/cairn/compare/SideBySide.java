package io.cairn.compare;

import io.cairn.compare.client.Measured;
import io.cairn.compare.process.Activity;
import io.cairn.compare.process.Children;
import io.cairn.compare.process.Fsyncs;
import io.cairn.compare.servers.CairnStore;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Turn;
import io.cairn.timing.Turns;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Compares clusters that stay warm side by side, and get their load in {@link Turns}. Each round
 * goes through all loads, so one warm-up serves them all. With {@link LargeData}, a turn lasts
 * until its nodes are at rest again, so each side pays for its own compactions and disturbs no
 * other.
 */
final class SideBySide {
  private static final int MAX_TURNS_IN_A_ROW = 8;

  private static final long UNMEASURED_MILLIS = 1_000;

  /** On large data, fewer calls arrive in a second, and the compilers pause between their jobs. */
  private static final long UNMEASURED_LARGE_MILLIS = 5_000;

  /** Each node may compact once for the reads, and then once more in the next level. */
  private static final int MAX_REPEATED_TURNS = 6;

  private static final long SLOW_DISK_MICROS = 1_000;

  private final Children children;
  private final Fsyncs fsyncs;
  private final int nodes;
  private final Map<Side, Session> sessions = new HashMap<>();
  private final @Nullable LargeData large;
  private Plan plan;

  /** From 1 on while the turns count; otherwise 0. */
  private int round;

  private @Nullable Side active;

  /** True if the active side has had no load since it was seen at rest. */
  private boolean isAtRest;

  SideBySide(Plan plan, int nodes, Children children, Fsyncs fsyncs) {
    Options options = plan.options();
    this.plan = plan;
    this.large = options.large() == null ? null : new LargeData(options, options.large());
    this.children = children;
    this.fsyncs = fsyncs;
    this.nodes = nodes;
  }

  /** Measures, and writes the report after each round. */
  void run(Path directory, Plan.Source further) throws IOException, InterruptedException {
    if (large == null) {
      startEmpty(directory);
      measure(plan.loads());
      plan.report().put(nodes == 1 ? "counts of one node" : "counts", count());
    } else {
      measureLarge(large, plan);
      if (Objects.requireNonNull(plan.options().large()).stays()) {
        measureInput(large, further);
      }
      for (Session session : sessions.values()) {
        session.stop();
      }
    }
    sessions.values().forEach(Session::close);
  }

  private void startEmpty(Path directory) throws IOException, InterruptedException {
    for (Side side : plan.sides()) {
      System.err.println("starting " + side.name());
      Path empty = directory.resolve("side-" + sessions.size());
      sessions.put(side, new Session(children, side.store(), empty, nodes, null));
      for (int bytes :
          plan.loads().stream()
              .filter(load -> load.suits(side))
              .map(load -> load.work().valueBytes())
              .distinct()
              .toList()) {
        session(side).fill("", plan.options().keyCount(), bytes);
      }
    }
  }

  /** A side of the plan before stays as it is, unless one of the next plan needs its data. */
  private void measureLarge(LargeData data, Plan next) throws IOException, InterruptedException {
    LargeData.requireOwnFolders(next.sides());
    plan = next;
    for (Side side : plan.sides()) {
      if (sessions.containsKey(side)) {
        continue;
      }
      for (Side other : List.copyOf(sessions.keySet())) {
        if (other.folder().equals(side.folder())) {
          activate(other);
          session(other).stop();
          sessions.remove(other);
          data.release(other);
          active = null;
        }
      }
      System.err.println("starting " + side.name());
      activate(side);
      sessions.put(side, data.start(children, side));
    }
    plan.report().put("data at the start", data.describe());
    measure(plan.loads());
  }

  /** Measures the loads, or follows the options, in each line of the standard input. */
  private void measureInput(LargeData data, Plan.Source further)
      throws IOException, InterruptedException {
    String prompt = "waiting for loads\n";
    for (String line = IO.readln(prompt); line != null; line = IO.readln(prompt)) {
      String options = line.startsWith("--") ? line : "--loads " + line;
      try {
        measureLarge(data, further.with(List.of(options.strip().split(" +", -1))));
      } catch (IllegalArgumentException wrong) {
        System.err.println(wrong.getMessage());
      }
    }
  }

  private void measure(List<Workload> loads) throws IOException, InterruptedException {
    warmUp(loads);
    Map<Workload, Turns> all = new LinkedHashMap<>();
    for (Workload load : loads) {
      Turns turns = new Turns();
      for (Side side : sidesOf(load)) {
        plan.report().forget(load.section(), load.label(side), load.work());
        turns.add(side.name(), () -> turn(side, load));
      }
      all.put(load, turns);
    }
    for (round = 1; round <= plan.options().rounds(); round++) {
      for (Map.Entry<Workload, Turns> each : all.entrySet()) {
        plan.report().put(each.getKey().name(), table(each.getKey(), each.getValue().run(1)));
      }
    }
    round = 0;
  }

  /**
   * Gives each side all its loads, until its compilers stay quiet through them or the time ends.
   */
  private void warmUp(List<Workload> loads) throws IOException, InterruptedException {
    long began = System.nanoTime();
    Map<Side, Double> cold = new LinkedHashMap<>();
    long endNanos = began + plan.options().warmUpMillis() * 1_000_000;
    long millis = 0;
    plan.sides().forEach(side -> cold.put(side, 1.0));
    while (!cold.isEmpty() && millis < plan.options().warmUpMillis()) {
      for (Map.Entry<Side, Double> each : cold.entrySet()) {
        DoubleSummaryStatistics compilers = new DoubleSummaryStatistics();
        for (Workload load : loads) {
          if (load.suits(each.getKey())) {
            compilers.accept(warm(each.getKey(), load, endNanos));
          }
        }
        each.setValue(compilers.getAverage());
      }
      cold.values().removeIf(compilers -> compilers < Turn.QUIET_COMPILERS);
      millis = (System.nanoTime() - began) / 1_000_000;
    }
    List<String> lines = new ArrayList<>(List.of("warmed up for " + millis / 1_000 + " s"));
    cold.forEach((side, compilers) ->
        lines.add(
            String.format(
                Locale.ROOT,
                "%s is not warm: its compilers use %.2f processors",
                side.name(),
                compilers)));
    lines.forEach(System.err::println);
    plan.report().put("warm-up", String.join("\n", lines));
  }

  /**
   * Repeats a load while it is cold, because a slow one needs more turns to be compiled. Returns
   * the processors that the compilers used in its first turn.
   */
  private double warm(Side side, Workload load, long endNanos)
      throws IOException, InterruptedException {
    double first = turn(side, load).compilers();
    double last = first;
    for (int turns = 1;
        turns < MAX_TURNS_IN_A_ROW
            && System.nanoTime() - endNanos < 0
            && last >= 2 * Turn.QUIET_COMPILERS;
        turns++) {
      last = turn(side, load).compilers();
    }
    return first;
  }

  /** On large data only one side runs. It finishes its compactions before it makes way. */
  private void activate(Side side) throws IOException, InterruptedException {
    if (large == null || side.equals(active)) {
      return;
    }
    if (active != null) {
      awaitRest(active);
      session(active).pause();
    }
    active = side;
    if (sessions.containsKey(side)) {
      session(side).resume();
    }
    isAtRest = true; // resuming waits for that, and so does starting
  }

  /** Returns the nanoseconds for which the active side was still busy. */
  private long awaitRest(Side side) throws IOException, InterruptedException {
    long busyNanos = isAtRest ? 0 : Activity.awaitRest(servers(side));
    isAtRest = true;
    return busyNanos;
  }

  private Turn turn(Side side, Workload load) throws IOException, InterruptedException {
    return turn(side, load, 0);
  }

  /**
   * Repeats a turn of reads in which a node has compacted. Reads start such a compaction once for
   * each node, so it is no cost of theirs.
   */
  private Turn turn(Side side, Workload load, int repeats)
      throws IOException, InterruptedException {
    boolean isCharged = large != null && round > 0;
    activate(side);
    if (isCharged) {
      awaitRest(side); // after the warm-up
      System.err.println("round " + round + ": " + load.name() + " on " + side.name());
    }
    ProcessorTime ofClient = new ProcessorTime(List.of(client(side, load)));
    Activity ofNodes = new Activity(servers(side));
    Measured result = runLoad(side, load);
    ProcessorTime.Used client = ofClient.usedSince();
    long debtNanos = isCharged ? awaitRest(side) : 0;
    Activity.Used used = ofNodes.usedSince();
    if (isCharged && load.operation().writtenKeys() == 0 && used.hasCompacted()) {
      String event =
          "%s wrote %d MiB during %s"
              .formatted(side.name(), used.writtenBytes() >> 20, load.name());
      if (repeats == MAX_REPEATED_TURNS) {
        throw new IOException(event + ", and has not stopped compacting in " + repeats + " turns");
      }
      System.err.println(event + "; repeating the turn");
      return turn(side, load, repeats + 1);
    }
    if (round > 0) {
      double seconds = (used.processor().workNanos() + client.workNanos()) / 1e9;
      Sample.Costs costs = costsOrNull(side, used, debtNanos);
      plan.report()
          .add(
              new Sample(
                  load.section(), load.label(side), load.work(), round, result, seconds, costs));
    }
    if (large != null) {
      large.onLoad(side, load, result);
    }
    return new Turn(
        result.operations(),
        result.failed(),
        Math.round(result.seconds() * 1e9) + (load.work().perSecond() == 0 ? debtNanos : 0),
        result.p50Micros(),
        used.processor(),
        client);
  }

  private Sample.@Nullable Costs costsOrNull(Side side, Activity.Used used, long debtNanos)
      throws IOException, InterruptedException {
    return large == null
        ? null
        : new Sample.Costs(
            debtNanos / 1e9,
            used.processor().workNanos() / 1e9,
            used.writtenBytes(),
            used.readBytes(),
            large.diskBytes(side),
            session(side).hosts().mostMemoryBytes());
  }

  private Measured runLoad(Side side, Workload load) throws IOException, InterruptedException {
    isAtRest = false;
    fsyncs.delayEach(load.hasSlowDisk() ? SLOW_DISK_MICROS : 0);
    Work work = round > 0 ? load.work() : load.work().forWarmUp();
    long unmeasured = large == null ? UNMEASURED_MILLIS : UNMEASURED_LARGE_MILLIS;
    long millis =
        round > 0
            ? plan.options().windowMillis()
            : Math.min(unmeasured, plan.options().windowMillis());
    return session(side)
        .run(
            load.variant(side),
            load.operation(),
            work,
            plan.options().dataset(work.valueBytes()),
            millis);
  }

  /** Relates each side of this build to the earlier ones, and to all other builds and stores. */
  private String table(Workload load, Turns turns) {
    List<Side> here = sidesOf(load);
    String table =
        turns.report((side, other) ->
            here.get(side).isThisBuild() && (other < side || !here.get(other).isThisBuild()));
    List<String> lines = new ArrayList<>(List.of(table.stripTrailing()));
    List<String> labels = here.stream().map(load::label).toList();
    labels.forEach(label -> lines.add(plan.report().latencies(load.section(), label, load.work())));
    if (large != null) {
      lines.add(plan.report().costs(load.section(), labels, load.work()));
      plan.sides().stream()
          .filter(side -> !load.suits(side))
          .forEach(side -> lines.add(side.name() + ": not measured"));
    }
    return String.join("\n", lines);
  }

  /** Counts in turns of their own, because reading the metrics would wake the compilers. */
  private String count() throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>(List.of(Counts.HEADING));
    for (Workload load : plan.loads()) {
      for (Side side : sidesOf(load)) {
        if (side.store() instanceof CairnStore && load.work().perSecond() == 0) {
          List<ProcessHandle> processes = new ArrayList<>(servers(side));
          processes.add(client(side, load));
          Counts before = Counts.read(session(side).servers(), processes, fsyncs);
          double calls = (double) runLoad(side, load).operations();
          Counts after = Counts.read(session(side).servers(), processes, fsyncs);
          lines.add(after.since(before, load.name() + " " + side.name(), calls, nodes));
        }
      }
    }
    return String.join("\n", lines);
  }

  private List<Side> sidesOf(Workload load) {
    return plan.sides().stream().filter(load::suits).toList();
  }

  private Session session(Side side) {
    return Objects.requireNonNull(sessions.get(side));
  }

  private List<ProcessHandle> servers(Side side) {
    return session(side).processes();
  }

  private ProcessHandle client(Side side, Workload load) throws IOException, InterruptedException {
    return session(side).client(load.variant(side)).child().handle();
  }
}
