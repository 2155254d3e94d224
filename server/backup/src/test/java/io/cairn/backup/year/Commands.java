package io.cairn.backup.year;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.api.KeyRanges;
import io.cairn.backup.BackupException;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.Catalog;
import io.cairn.backup.ContinuousBackup;
import io.cairn.backup.Restore;
import io.cairn.backup.SingleBackup;
import io.cairn.backup.files.Run;
import io.cairn.backup.year.Model.Backup;
import io.cairn.backup.year.Model.Order;
import io.cairn.backup.year.Model.Unfinished;
import io.cairn.backup.year.Shelf.State;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.BackupsRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the commands on one shelf, and compares the outcome of each with the model. */
final class Commands implements AutoCloseable {

  interface Work {
    void run() throws Exception;
  }

  private enum Exit {
    OK,
    FAILED,
    KILLED
  }

  private record Follower(Job job, ContinuousBackup backup) {}

  static final Duration KEEP = Duration.ofDays(21);

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final ContinuousBackup.Schedule SCHEDULE =
      new ContinuousBackup.Schedule(Duration.ofHours(1), Duration.ofDays(14), KEEP);

  private final Site site;
  private final Model model;
  private @Nullable Follower follower;
  private int killedRestores;

  final Shelf shelf;

  Commands(Site site, Model model, Shelf shelf) {
    this.site = site;
    this.model = model;
    this.shelf = shelf;
  }

  /** Runs a command, and checks what holds for all of them, however they end. */
  private Exit run(String command, Job job, Work work) throws IOException {
    model.transcript.add("  " + command);
    int newestSound = model.newestSound(shelf.files());
    Unfinished unfinished = model.unfinished;
    boolean isRepeatable = unfinished != null && unfinished.backup().isIntact(shelf.files());
    boolean hadBrokenCut = model.hasBrokenCut(shelf.files());
    Exit exit = Exit.OK;
    try {
      work.run();
    } catch (IOException | BackupException failed) {
      job.say("Failed: " + failed.getMessage());
      exit = Exit.FAILED;
    } catch (Exception | Job.Killed thrown) {
      if (!job.isKilled()) {
        throw new AssertionError(thrown);
      }
      job.say("Killed.");
      exit = Exit.KILLED;
    }
    Map<String, ByteString> files = shelf.files();
    assertThat(site.data()).as("the cluster's keys").isEqualTo(model.data);
    assertThat(model.newestSound(files))
        .as("the newest sound backup stays")
        .isGreaterThanOrEqualTo(newestSound);
    assertThat(model.hasBrokenCut(files) && !hadBrokenCut)
        .as("a command has broken a cut")
        .isFalse();
    if (unfinished != null && isRepeatable) {
      assertThat(model.intact(files))
          .as("the cut of an unfinished restore stays")
          .contains(unfinished.backup());
    }
    return exit;
  }

  void create(@Nullable Duration keep, int life) throws IOException {
    requireProgress(tryCreate(keep, life));
  }

  private Exit tryCreate(@Nullable Duration keep, int life) throws IOException {
    Job job = new Job(shelf, model);
    job.killAfter(life);
    List<Backup> before = model.intact(shelf.files());
    Exit exit =
        run(
            "create --keep " + keep,
            job,
            () -> {
              new SingleBackup(job.directory, site.client, site.cutter)
                  .run(MINUTE, keep, stored -> job.say("Stored " + stored.run()));
              requireFreshCut(job);
            });
    requireKept(before, keep);
    return exit;
  }

  /** Lets {@code follow} work until it has stored its next cut. Starts it if it has ended. */
  void follow(int life) throws IOException {
    requireProgress(tryFollow(life));
  }

  private Exit tryFollow(int life) throws IOException {
    if (follower == null) {
      Job job = new Job(shelf, model);
      follower =
          new Follower(
              job, new ContinuousBackup(job.directory, site.client, site.cutter, SCHEDULE));
    }
    Job job = follower.job;
    ContinuousBackup backup = follower.backup;
    job.killAfter(life);
    job.reported.clear();
    model.clock.sleep(SCHEDULE.cutEvery());
    List<Backup> before = model.intact(shelf.files());
    Exit exit =
        run(
            "follow",
            job,
            () -> {
              for (int steps = 0; job.reported.isEmpty() || job.isCopying(); steps++) {
                assertThat(steps).as("steps without a cut").isLessThan(2_000);
                backup.step();
              }
              requireFreshCut(job);
            });
    job.killAfter(Job.IMMORTAL);
    if (exit != Exit.OK) {
      killFollow();
    }
    requireKept(before, KEEP);
    return exit;
  }

  void terminateFollow() throws IOException {
    Follower ending = follower;
    if (ending != null) {
      ending.job.reported.clear();
      requireProgress(
          run(
              "SIGTERM to follow",
              ending.job,
              () -> {
                if (ending.backup.finish()) {
                  requireFreshCut(ending.job);
                }
              }));
      killFollow();
    }
  }

  void killFollow() {
    if (follower != null) {
      follower.job.killAfter(0);
      try {
        follower.backup.close();
      } catch (IllegalStateException killedWhileStoring) {
        assertThat(killedWhileStoring).hasRootCauseInstanceOf(Job.Killed.class);
      }
      follower = null;
    }
  }

  private void requireFreshCut(Job job) throws IOException {
    assertThat(model.intact(shelf.files()))
        .as("the reported cut stays")
        .contains(model.backupOf(job.reported.get(job.reported.size() - 1)));
  }

  private void requireProgress(Exit exit) {
    if (shelf.takesFiles()) {
      assertThat(exit).as("backups continue").isNotEqualTo(Exit.FAILED);
    }
  }

  /** With a wrong clock, ages are estimates. They must not be wrong by most of {@code keep}. */
  private void requireKept(List<Backup> before, @Nullable Duration keep) throws IOException {
    if (shelf.state() == State.FULL && keep != null && !model.clock.isRight()) {
      return;
    }
    Instant since =
        keep == null
            ? Instant.MIN
            : model.clock.truth().minus(keep.dividedBy(model.clock.isRight() ? 1 : 4));
    Map<String, ByteString> files = shelf.files();
    assertThat(before)
        .as("backups within --keep stay")
        .filteredOn(
            backup -> backup.time().isAfter(since) && !backup.time().isAfter(backup.trueTime()))
        .allMatch(backup -> backup.isIntact(files));
  }

  /** Checks that a running {@code follow}, a new one and {@code create} refuse another cluster. */
  void requireRefusals() throws IOException {
    Set<String> before = shelf.files().keySet();
    assertThat(
            List.of(
                tryFollow(Job.IMMORTAL), tryFollow(Job.IMMORTAL), tryCreate(MINUTE, Job.IMMORTAL)))
        .as("another cluster is refused")
        .containsOnly(Exit.FAILED);
    assertThat(shelf.files().keySet()).as("a refusal changes no file").isEqualTo(before);
  }

  void list() throws IOException {
    Job job = new Job(shelf, model);
    Map<String, ByteString> files = shelf.files();
    requireProgress(
        run(
            "list --verify --max-age",
            job,
            () -> {
              Catalog catalog = job.directory.catalog();
              List<Backup> intact = model.intact(files);
              List<Long> times =
                  intact.stream().map(backup -> backup.time().toEpochMilli()).toList();
              assertThat(
                      catalog.cuts().reversed().stream()
                          .map(Run.CutFile::timeMillis)
                          .filter(times::contains)
                          .toList())
                  .as("the order of cuts")
                  .isEqualTo(times);
              if (job.directory.problems(catalog.runs(), true).isEmpty()) {
                assertThat(intact)
                    .as("the verified cuts")
                    .isNotEmpty()
                    .hasSameSizeAs(catalog.cuts());
                Optional<Duration> age = catalog.age();
                if (age.isPresent() && model.clock.isRight()) {
                  Instant claimed = model.clock.truth().minus(age.get()).minus(MINUTE);
                  assertThat(intact)
                      .as("a backup is as young as reported")
                      .anyMatch(backup -> backup.covers("") && backup.trueTime().isAfter(claimed));
                }
              }
            }));
  }

  /**
   * @param meanwhile runs before the files are read, and again after the keys are cleared
   */
  void restore(Order order, boolean isDryRun, int life, Work meanwhile) throws IOException {
    Optional<Backup> right = rightCut(order);
    Map<String, String> coming = new TreeMap<>();
    Model.under(order.from(), right.map(Backup::data).orElse(Map.of()))
        .forEach(
            (key, value) -> coming.put(order.to() + key.substring(order.from().length()), value));
    Map<String, String> going = Model.under(order.to(), model.data);
    boolean isAllowed = order.replace() || going.isEmpty();
    boolean isUnambiguous =
        order.time() != null || model.unfinished != null || !model.hasBrokenCut(shelf.files());
    Job job = new Job(shelf, model);
    job.killAfter(life);
    job.onStage =
        stage -> {
          if (stage == Stage.RESTORE) {
            boolean continues = model.unfinished != null;
            model.unfinished = new Unfinished(order, right.orElseThrow());
            if (!continues) {
              going.clear();
              maybePostponeKill(job, coming);
            }
          }
          if (right.isPresent() && isUnambiguous && shelf.takesFiles()) {
            runBeside(right.get(), meanwhile);
          }
        };
    Exit exit =
        run(
            "restore " + order + (isDryRun ? " --dry-run" : ""),
            job,
            () -> {
              try (Restore restore = Restore.plan(job.directory, site.client, request(order))) {
                assertThat(model.backupOf(restore.cut()))
                    .as("the chosen cut")
                    .isEqualTo(right.orElse(null));
                assertThat(isAllowed).as("only --replace deletes keys").isTrue();
                assertThat(restore.keysToDelete()).as("keys that go").isEqualTo(going.size());
                assertThat(restore.keysToWrite()).as("keys that come").isEqualTo(coming.size());
                if (!isDryRun) {
                  assertThat(restore.write()).as("restored keys").isEqualTo(coming.size());
                  going.clear();
                  model.data.putAll(coming);
                  model.unfinished = null;
                  job.say("Restored.");
                }
              }
            });
    if (!coming.isEmpty() && isAllowed && isUnambiguous && shelf.state() != State.UNREACHABLE) {
      assertThat(exit).as("an intact cut can be restored").isNotEqualTo(Exit.FAILED);
    }
    assertThat(site.client.backups(BackupsRequest.getDefaultInstance()).getUnfinishedRestoresList())
        .as("unfinished restores in the status")
        .hasSize(model.unfinished == null ? 0 : 1);
  }

  /** Delays every second kill of a restore until its first batch is written. */
  private void maybePostponeKill(Job job, Map<String, String> coming) {
    Map<String, String> batch = job.diesNext() ? site.inFirstShard(coming) : Map.of();
    if (batch.isEmpty() || batch.size() == coming.size() || killedRestores++ % 2 == 1) {
      return;
    }
    job.killAfter(1);
    job.onRestored =
        keys -> {
          if (keys > batch.size()) {
            job.say("The first batch is sent.");
            model.data.putAll(batch);
            site.awaitData(model.data);
            job.maybeDie();
          }
        };
  }

  private Optional<Backup> rightCut(Order order) throws IOException {
    Stream<Backup> intact = model.intact(shelf.files()).stream();
    if (model.unfinished != null) {
      return intact.filter(model.unfinished.backup()::equals).findAny();
    }
    return intact
        .filter(backup ->
            order.time() == null ? backup.covers(order.from()) : backup.time().equals(order.time()))
        .findFirst();
  }

  private void runBeside(Backup inUse, Work work) {
    try {
      work.run();
      assertThat(model.intact(shelf.files())).as("a run in use stays").contains(inUse);
    } catch (Exception failed) {
      throw new AssertionError(failed);
    }
  }

  private static Restore.Request request(Order order) {
    byte[] from = order.from().getBytes(UTF_8);
    Range keys = new Range(Key.of(from), Key.of(KeyRanges.endOfPrefix(from)));
    Restore.Request request = new Restore.Request(order.time(), keys, order.replace(), false, true);
    return order.to().equals(order.from())
        ? request
        : request.into(Key.of(from), Key.of(order.to().getBytes(UTF_8)));
  }

  void dismissRestore() {
    model.transcript.add("  dismiss restore");
    site.client.backups(
        BackupsRequest.newBuilder()
            .setEndRestore(io.cairn.v1.KeyRange.getDefaultInstance())
            .build());
    model.unfinished = null;
  }

  @Override
  public void close() {
    killFollow();
    shelf.close();
  }
}
