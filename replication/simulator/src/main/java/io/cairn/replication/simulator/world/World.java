package io.cairn.replication.simulator.world;

import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** The surroundings of one run: its shape, time, chance and network. */
public final class World {
  public final Chance chance;
  public final Shape shape;
  public final Timeline timeline = new Timeline();
  public final Network network;

  private final Transcript transcript;
  private final Map<Event, Integer> counts = new EnumMap<>(Event.class);
  private Faults faults = Faults.none();
  private boolean liveness;

  public World(long seed, Bias bias, Transcript transcript) {
    this(seed, chance -> Shape.draw(chance, bias), transcript);
  }

  public World(long seed, Function<Chance, Shape> shapes, Transcript transcript) {
    this.transcript = transcript;
    chance = new Chance(seed);
    shape = shapes.apply(chance);
    network = new Network(this, shape.nodes() + 1);
    log(() -> "seed " + seed + ", " + shape);
  }

  public void beginFaults() {
    faults = shape.faults();
  }

  public void endFaults() {
    log(() -> "faults end");
    liveness = true;
    faults = Faults.none();
    network.unblockAll();
  }

  public Faults faults() {
    return faults;
  }

  /** True after the faults have ended. */
  public boolean isLiveness() {
    return liveness;
  }

  public long nowMicros() {
    return timeline.nowMicros();
  }

  public void schedule(long afterMicros, Runnable action) {
    timeline.schedule(afterMicros, action);
  }

  /** Runs an action at random intervals until the faults end. */
  public void repeat(int longestPauseMicros, Runnable action) {
    schedule(
        chance.between(1, longestPauseMicros),
        () -> {
          if (!liveness) {
            action.run();
            repeat(longestPauseMicros, action);
          }
        });
  }

  public void log(Supplier<String> text) {
    transcript.line(nowMicros(), text);
  }

  public void count(Event event) {
    counts.merge(event, 1, Integer::sum);
  }

  public void countIf(boolean happened, Event event) {
    if (happened) {
      count(event);
    }
  }

  public boolean hasHappened(Event event) {
    return counts.containsKey(event);
  }

  public Map<Event, Integer> counts() {
    return counts;
  }
}
