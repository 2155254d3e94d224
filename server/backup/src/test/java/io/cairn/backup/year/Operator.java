package io.cairn.backup.year;

import static io.cairn.backup.year.Job.IMMORTAL;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.cairn.backup.files.FakeBucket;
import io.cairn.backup.year.Model.Backup;
import io.cairn.backup.year.Model.Order;
import io.cairn.backup.year.Shelf.State;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;

/** Draws the events of a year from a seed. */
final class Operator implements AutoCloseable {
  private static final int STEPS = 120;
  private static final int HOURS_A_STEP = 365 * 24 / STEPS;
  private static final List<String> PREFIXES = List.of("a/", "b/", "c/");

  private final Random random;
  private final Path folder;
  private final Model model;
  private final Site site;
  private int shelves;
  private Commands commands;

  Operator(long seed, Path folder, Model model) throws IOException {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.folder = folder;
    this.model = model;
    site = new Site(folder);
    shelves = random.nextInt(2);
    commands = new Commands(site, model, nextShelf());
  }

  /** Directories and buckets take turns. */
  private Shelf nextShelf() throws IOException {
    FakeBucket bucket =
        ++shelves % 2 == 0 ? null : new FakeBucket(oneOf(List.of(FakeBucket.Conditions.values())));
    note("backups go to a new " + (bucket == null ? "directory" : "bucket"));
    return new Shelf(folder.resolve("backups-" + shelves), bucket);
  }

  /** A start of nodes is slow, so each kind of start happens once a year. */
  void playYear() throws IOException {
    int loss = random.nextInt(STEPS / 3, 2 * STEPS / 3);
    int growth = random.nextInt(STEPS / 3, 5 * STEPS / 6);
    int restart = random.nextInt(STEPS / 3);
    for (int step = 0; step < STEPS; step++) {
      model.clock.sleep(Duration.ofHours(random.nextInt(2 * HOURS_A_STEP + 1)));
      model.transcript.add("step " + step + ", " + model.clock.truth());
      if (step == restart) {
        note("the node restarts");
        site.restart();
      }
      if (step == growth) {
        note("the node becomes a cluster");
        site.grow();
      }
      if (step == loss) {
        loseCluster();
      }
      write();
      maybeSuffer();
      runCommand();
    }
    restoreEachCut();
  }

  private void write() {
    for (int left = random.nextInt(4); left > 0; left--) {
      String key = oneOf(PREFIXES) + random.nextInt(10);
      if (oneIn(5)) {
        site.client.delete(key.getBytes(UTF_8));
        model.data.remove(key);
      } else {
        String value = Long.toHexString(random.nextLong());
        site.client.put(key.getBytes(UTF_8), value.getBytes(UTF_8));
        model.data.put(key, value);
      }
    }
    if (oneIn(12)) {
      String prefix = prefixOrAll();
      note("clear '" + prefix + "'");
      KeyRange range = prefix.isEmpty() ? KeyRange.all() : KeyRange.prefix(prefix.getBytes(UTF_8));
      site.client.clear(range, ConsistencyLevel.STRONG);
      Model.under(prefix, model.data).clear();
    }
  }

  private void maybeSuffer() throws IOException {
    if (oneIn(model.clock.isRight() ? 12 : 2)) {
      int days = model.clock.isRight() ? oneOf(List.of(-800, -30, -1, 400, 800)) : 0;
      note("the clock is wrong by " + days + " days");
      model.clock.setError(Duration.ofDays(days));
    }
    boolean isWell = commands.shelf.state() == State.WELL;
    if (oneIn(isWell ? 6 : 3)) {
      State next =
          isWell
              ? oneOf(
                  List.of(
                      State.FULL,
                      State.FULL,
                      State.REFUSES_DELETES,
                      State.READ_ONLY,
                      State.UNREACHABLE))
              : State.WELL;
      note("the shelf is " + next);
      commands.shelf.become(next, random.nextInt(400));
    }
    if (oneIn(10)) {
      damage();
    }
  }

  private void damage() throws IOException {
    Map<String, ByteString> files = commands.shelf.files();
    List<Backup> intact = model.intact(files);
    if (intact.isEmpty()) {
      return;
    }
    Backup victim = oneIn(2) ? intact.getFirst() : oneOf(intact);
    String name = oneOf(victim.files().keySet().stream().sorted().toList());
    byte[] content = Objects.requireNonNull(files.get(name)).toByteArray();
    int at = (int) (random.nextDouble() * content.length);
    switch (random.nextInt(4)) {
      case 0 -> {
        note("a bit flips in " + name);
        content[at] ^= 1;
        commands.shelf.overwrite(name, content);
      }
      case 1 -> {
        note(name + " is truncated");
        commands.shelf.overwrite(name, Arrays.copyOf(content, at));
      }
      default -> {
        String lost = oneIn(3) ? name.substring(0, name.indexOf('/')) : name;
        note(lost + " is lost");
        for (String file : files.keySet()) {
          if (file.startsWith(lost)) {
            commands.shelf.target.delete(file);
          }
        }
      }
    }
  }

  private void runCommand() throws IOException {
    int life = oneIn(5) ? random.nextInt(10) : IMMORTAL;
    switch (random.nextInt(12)) {
      case 0, 1 -> commands.create(Commands.KEEP, life);
      case 2 -> commands.create(oneIn(2) ? null : Duration.ofMillis(1), life);
      case 3, 4, 5, 6 -> commands.follow(life);
      case 7 -> {
        if (oneIn(3)) {
          note("follow is killed");
          commands.killFollow();
        } else {
          commands.terminateFollow();
        }
      }
      case 8 -> commands.list();
      default -> restore();
    }
  }

  private void restore() throws IOException {
    List<Backup> intact = model.intact(commands.shelf.files());
    Model.Unfinished unfinished = model.unfinished;
    Order order;
    if (unfinished != null) {
      Order first = unfinished.order();
      order = new Order(oneIn(3) ? first.time() : null, first.from(), first.to(), true);
    } else {
      String from = prefixOrAll();
      Instant time = intact.isEmpty() || oneIn(3) ? null : oneOf(intact).time();
      order = new Order(time, from, !from.isEmpty() && oneIn(3) ? "look/" : from, !oneIn(8));
    }
    boolean isAlone = !oneIn(4);
    int life = oneIn(3) ? oneOf(List.of(1, 2, 3, 3, 3, 3, 4)) : IMMORTAL; // 3 is after the clear
    commands.restore(
        order,
        oneIn(8),
        life,
        () -> {
          if (!isAlone) {
            commands.follow(IMMORTAL);
            commands.create(Duration.ofMillis(1), IMMORTAL);
          }
        });
    if (unfinished != null && !intact.contains(unfinished.backup())) {
      commands.dismissRestore();
    }
  }

  /** The disks are lost while {@code follow} runs. The operator then does what the manual says. */
  private void loseCluster() throws IOException {
    commands.shelf.become(State.WELL, 0);
    commands.follow(IMMORTAL);
    note("the nodes come back on empty disks");
    site.replace();
    model.data.clear();
    model.unfinished = null;
    commands.requireRefusals();
    commands.restore(new Order(null, "", "", false), false, IMMORTAL, () -> {});
    restoreEachCut();
    commands.close();
    model.backups.clear();
    commands = new Commands(site, model, nextShelf());
  }

  private void restoreEachCut() throws IOException {
    commands.shelf.become(State.READ_ONLY, 0);
    commands.dismissRestore();
    for (Backup backup : Lists.reverse(model.intact(commands.shelf.files()))) {
      // Without a hold, 2 is after the clear. The repetition must find the cut by itself.
      commands.restore(new Order(backup.time(), "", "", true), false, 2, () -> {});
      commands.restore(new Order(null, "", "", true), false, IMMORTAL, () -> {});
    }
  }

  private String prefixOrAll() {
    return oneIn(2) ? "" : oneOf(PREFIXES);
  }

  private boolean oneIn(int times) {
    return random.nextInt(times) == 0;
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private void note(String event) {
    model.transcript.add("  " + event);
  }

  @Override
  public void close() {
    try (site) {
      commands.close();
    }
  }
}
