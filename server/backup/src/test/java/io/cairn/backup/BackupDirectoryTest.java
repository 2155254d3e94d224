package io.cairn.backup;

import static io.cairn.backup.files.TestRuns.cut;
import static io.cairn.backup.files.TestRuns.delete;
import static io.cairn.backup.files.TestRuns.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;

import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.FakeBucket;
import io.cairn.backup.files.FakeTarget;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.RefusingBucket;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.Target;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ServerSocketFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of a directory, by a clock that the test sets. It begins with one backup. */
class BackupDirectoryTest {

  private static final Duration DAY = Duration.ofDays(1);

  private static final Duration YEAR = Duration.ofDays(365);
  private static final Range ALL = new Range(Key.EMPTY, Key.EMPTY);
  private static final BackupOrigin ORIGIN = new BackupOrigin("cluster", "", List.of("store"));

  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private Target target;
  private BackupDirectory directory;
  private String first;
  private final List<String> said = new ArrayList<>();

  @BeforeEach
  void makeABackup(@TempDir Path folder) throws IOException {
    target = new DirectoryTarget(folder);
    directory = new BackupDirectory(target, () -> now, said::add);
    first = backUp();
  }

  /** Makes a backup a day after the last. */
  private String backUp(Gap... gaps) throws IOException {
    now = now.plus(DAY);
    RunWriter run = directory.beginRun();
    run.add(put("a", "1", 1));
    return store(run, gaps);
  }

  private String store(RunWriter run, Gap... gaps) throws IOException {
    return store(directory, run, gaps);
  }

  private static String store(BackupDirectory directory, RunWriter run, Gap... gaps)
      throws IOException {
    directory.storeSalvagedCut(run, ORIGIN, Frontier.of(ALL, new Bound(0, 1, 9)), List.of(gaps));
    return run.name();
  }

  private List<String> keptWith(Duration keep, String... inUse) throws Exception {
    directory.deleteOldRuns(keep, () -> List.of(inUse));
    return directory.catalog().runs().stream().map(Run::name).toList();
  }

  private String chosen(@Nullable Instant time) throws IOException {
    return directory.choose(time, ALL).file().run().name();
  }

  @Test
  void oldRunsAreDeletedButNeverTheLeastNumber() throws Exception {
    List<String> later = List.of(backUp(), backUp(), backUp());
    directory.deleteOldRuns(null, List::of);
    assertThat(keptWith(DAY.multipliedBy(3))).hasSize(4);
    assertThat(keptWith(DAY.multipliedBy(2))).isEqualTo(later);
    now = now.plus(YEAR);
    assertThat(keptWith(Duration.ZERO)).isEqualTo(later.subList(1, 3));
    assertThat(directory.catalog().age()).contains(YEAR);
  }

  @Test
  void damagedGappedAndEmptyRunsReplaceNoSoundOne() throws Exception {
    directory.keepAtLeast(1);
    Files.writeString(Path.of(target.place(Run.partName(backUp(), 1))), "rot");
    backUp(new Gap(Gap.Kind.MISSING, ALL));
    backUp(new Gap(Gap.Kind.RESTORING, ALL));
    store(directory.beginRun());
    assertThat(keptWith(Duration.ZERO)).contains(first);

    backUp();
    String sound = backUp();
    assertThat(keptWith(Duration.ZERO)).containsExactly(sound);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, -1})
  void aWrongClockDecidesNothing(int years) throws Exception {
    Duration week = DAY.multipliedBy(7);
    Instant ofFirst = now;
    backUp();
    backUp();
    now = now.plus(YEAR.multipliedBy(years));
    String wrong = backUp();
    assertThat(said).anyMatch(line -> line.contains("Check the clocks"));
    assertThat(keptWith(week)).hasSize(4);
    now = now.minus(YEAR.multipliedBy(years));
    Catalog catalog = directory.catalog();
    assertThat(catalog.clockDoubt(catalog.cuts().get(3))).isPresent();
    assertThat(catalog.age().orElseThrow()).isGreaterThanOrEqualTo(DAY);
    assertThat(chosen(ofFirst.plusSeconds(1))).isEqualTo(first);

    String later = backUp();
    assertThat(chosen(null)).isEqualTo(later);
    assertThat(keptWith(week)).hasSize(5);
    for (int day = 0; day < 9; day++) {
      backUp();
    }
    assertThat(keptWith(week)).hasSize(8).doesNotContain(wrong);
  }

  @Test
  void aLastCutByASlowClockMakesNoRunOld() throws Exception {
    RunWriter run = directory.beginRun();
    store(run);
    now = now.minus(YEAR);
    store(run);
    now = now.plus(YEAR);
    backUp();
    IOException full = new IOException("No space left on device");
    assertThat(directory.makeRoom(full, DAY.multipliedBy(7), List::of)).isFalse();
  }

  @Test
  void aRunThatEndsDuringARestoreReplacesNoNewerWholeCut() throws Exception {
    directory.keepAtLeast(1);
    RunWriter followed = directory.beginRun();
    followed.add(put("a", "1", 1));
    store(followed);
    String newestWhole = backUp();
    now = now.plus(DAY);
    store(followed, new Gap(Gap.Kind.RESTORING, ALL));
    assertThat(keptWith(Duration.ZERO)).containsExactly(newestWhole, followed.name());
  }

  @Test
  void theCutsOfTwoWritersHaveOneOrder() throws IOException {
    List<RunWriter> writers = List.of(directory.beginRun(), directory.beginRun());
    List<String> order = new ArrayList<>(List.of(first));
    for (int writer : List.of(0, 0, 0, 1, 0, 0, 1, 1, 0)) {
      now = now.minusSeconds(1);
      order.add(store(writers.get(writer)));
    }
    assertThat(directory.catalog().cuts()).map(cut -> cut.run().name()).isEqualTo(order);
  }

  @Test
  void aCutCostsTheSameHoweverManyFilesThereAre() throws IOException {
    assertThat(requestsOfACut(30, 12_000)).isEqualTo(requestsOfACut(3, 4000));
  }

  private int requestsOfACut(int oldRuns, int filesOfOwnRun) throws IOException {
    try (FakeBucket bucket = new FakeBucket(FakeBucket.Conditions.HONOURED);
        Target objects = Target.open(bucket.address(), FakeBucket.CREDENTIALS)) {
      for (int day = 0; day < oldRuns; day++) {
        String run = Run.newName(day);
        bucket.objects().put(run + "/000001-19700101T000000.000Z.cut", new byte[0]);
      }
      directory = new BackupDirectory(objects, () -> now, said::add);
      RunWriter run = directory.beginRun();
      store(run);
      for (int file = 0; file < filesOfOwnRun; file++) {
        bucket.objects().put(run.name() + "/" + file + Run.UNFINISHED, new byte[0]);
      }
      bucket.takeRequests();
      store(run);
      return bucket.takeRequests();
    }
  }

  @Test
  void aCutOfAnotherProcessIsNoticedInAnyRun() throws IOException {
    BackupDirectory other = new BackupDirectory(target, () -> now, said::add);
    RunWriter paused = other.beginRun();
    store(other, paused);
    for (int day = 0; day < 3; day++) {
      backUp();
    }
    RunWriter own = directory.beginRun();
    store(own);
    for (RunWriter run : List.of(other.beginRun(), paused)) {
      for (int i = 0; i < 10; i++) {
        store(other, run);
      }
      for (int turn = 0; turn < (run.equals(paused) ? 4 : 1); turn++) {
        store(own);
      }
      assertThat(chosen(null)).isEqualTo(own.name());
    }
  }

  @Test
  void aBadPartOfALongRunIsNoticedInTurn() throws IOException {
    try (FakeBucket bucket = new FakeBucket(FakeBucket.Conditions.HONOURED);
        Target objects = Target.open(bucket.address(), FakeBucket.CREDENTIALS)) {
      RunWriter run = RunWriter.begin(objects, 0);
      run.flush(RunWriter.NO_CURSOR);
      for (int file = 0; file < 5000; file++) { // these sort before the part
        bucket.objects().put(run.name() + "/-" + file, new byte[0]);
      }
      run.checkInTurn();
      run.checkInTurn();
      run.checkInTurn();
      bucket.objects().put(Run.partName(run.name(), 1), new byte[1]);
      assertThatThrownBy(run::checkInTurn).hasMessageContaining("has changed its size");
    }
  }

  @Test
  void aCutDuringARestoreIsChosenOnlyByItsTime() throws IOException {
    String during = backUp(new Gap(Gap.Kind.RESTORING, ALL));
    assertThat(chosen(null)).isEqualTo(first);
    assertThat(chosen(now)).isEqualTo(during);
  }

  @Test
  void aRunInUseStays() throws Exception {
    backUp();
    backUp();
    BackupDirectory.Hold hold = directory.hold(directory.runs().get(0));
    now = now.plus(YEAR);
    assertThat(keptWith(DAY)).contains(first);
    hold.close();
    assertThat(keptWith(DAY, first)).contains(first);
    assertThat(keptWith(DAY)).doesNotContain(first);
  }

  @Test
  void theHoldOfAKilledReaderExpires() throws Exception {
    assertThat(directory.hold(directory.runs().get(0))).isNotSameAs(BackupDirectory.Hold.NONE);
    for (int day = 0; day < 5; day++) {
      backUp();
    }
    assertThat(keptWith(DAY)).doesNotContain(first);
  }

  @Test
  void aHoldFromTheFutureCountsAndExpires() throws Exception {
    now = now.plus(YEAR);
    assertThat(directory.hold(directory.runs().get(0))).isNotSameAs(BackupDirectory.Hold.NONE);
    now = now.minus(YEAR);
    for (int day = 1; day <= 6; day++) {
      backUp();
      assertThat(keptWith(DAY).contains(first)).as("day " + day).isEqualTo(day < 6);
    }
  }

  @Test
  void aRunIsHeldOnAFullDisk() throws Exception {
    backUp();
    backUp();
    BackupDirectory reader = new BackupDirectory(new SmallDisk(target, 0), () -> now, said::add);
    BackupDirectory.Hold hold = reader.hold(directory.runs().get(0));
    assertThat(keptWith(DAY)).contains(first);
    hold.close();
  }

  @Test
  void aRunWhoseCutTheListingLackedStays() throws Exception {
    Path cut =
        Path.of(
            target.place(
                target.list().keySet().stream()
                    .filter(name -> name.endsWith(".cut"))
                    .findAny()
                    .orElseThrow()));
    Path hidden = Files.move(cut, cut.resolveSibling("hidden"));
    now = now.plus(YEAR);
    directory.deleteOldRuns(
        DAY,
        () -> {
          assertThat(hidden.toFile().renameTo(cut.toFile())).isTrue();
          return List.of();
        });
    assertThat(chosen(null)).isEqualTo(first);
  }

  @Test
  void theLastRunBeforeMostDataWasLostStays() throws Exception {
    backUpMuch();
    String beforeClear = backUpMuch();
    List<String> after = List.of(backUp(), backUp(), backUp());
    assertThat(keptWith(Duration.ZERO)).containsExactly(beforeClear, after.get(1), after.get(2));
    assertThat(said).anyMatch(line -> line.contains("far less data"));
    backUpMuch();
    assertThat(keptWith(Duration.ZERO)).doesNotContain(beforeClear);
  }

  private String backUpMuch() throws IOException {
    now = now.plus(DAY);
    RunWriter run = directory.beginRun();
    for (int i = 0; i < 1000; i++) {
      run.add(put("key" + i, "1", 1));
    }
    return store(run);
  }

  @Test
  void runsWhoseKeysCameAndWentReplaceNoSoundOne() throws Exception {
    for (int day = 0; day < 4; day++) {
      now = now.plus(DAY);
      RunWriter run = directory.beginRun();
      store(run);
      run.add(put("job", "1", 1));
      run.add(delete("job", 2));
      store(run);
    }
    assertThat(keptWith(Duration.ZERO)).hasSize(3).contains(first);
  }

  @Test
  void anArchivedRunStopsNothingAndAFullBucketGetsRoom() throws Exception {
    try (FakeBucket bucket = new FakeBucket(FakeBucket.Conditions.HONOURED);
        Target objects = Target.open(bucket.address(), FakeBucket.CREDENTIALS)) {
      directory = new BackupDirectory(objects, () -> now, said::add);
      RunWriter archived = directory.beginRun();
      for (int i = 0; i < 5; i++) {
        store(archived);
      }
      bucket.objects().keySet().forEach(key -> bucket.refuse(key, "InvalidObjectState"));
      String later = backUp();
      assertThat(chosen(null)).isEqualTo(later);
      assertThat(directory.catalog().unreadable())
          .hasSize(3)
          .allMatch(line -> line.contains("is archived"));

      bucket.refuse("more", "QuotaExceeded");
      IOException full = catchIOException(() -> objects.create("more", new byte[1]));
      assertThat(directory.makeRoom(full, Duration.ZERO, List::of)).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "AT_ONCE, 400, XMinioAdminBucketQuotaExceeded, 8000000, true",
    "AT_ONCE, 507, XMinioStorageFull, 100, true",
    "IN_CHUNKS, 403, QuotaExceeded, 8000000, true",
    "AFTER_CONTINUE, 403, QuotaExceeded, 8000000, true",
    "WITHOUT_TEXT, 507, InsufficientStorage, 8000000, true",
    "AT_ONCE, 403, AccessDenied, 8000000, false",
    "WITHOUT_TEXT, 400, InvalidRequest, 8000000, false"
  })
  void aBucketThatRefusesAPartUnreadGetsRoomOnlyIfItIsFull(
      RefusingBucket.Manner manner, int status, String code, int partBytes, boolean isFull)
      throws Exception {
    String second = backUp();
    now = now.plus(YEAR);
    try (RefusingBucket bucket =
            new RefusingBucket(ServerSocketFactory.getDefault(), manner, status, code);
        Target objects = Target.open(bucket.address(), FakeBucket.CREDENTIALS)) {
      IOException refused = catchIOException(() -> objects.create("more", new byte[partBytes]));
      assertThat(refused).hasMessageContaining("Status Code: " + status);
      assertThat(directory.makeRoom(refused, DAY, List::of)).isEqualTo(isFull);
      assertThat(directory.makeRoom(refused, DAY, List::of)).isFalse();
      assertThat(directory.runs()).extracting(Run::name).contains(second);
    }
  }

  @Test
  void aRefusedDeleteIsOnlyAWarning() throws Exception {
    backUp();
    backUp();
    directory = new BackupDirectory(new SmallDisk(target, 0), () -> now, said::add);
    assertThat(keptWith(DAY)).hasSize(3);
    assertThat(said).anyMatch(line -> line.contains("cannot be deleted"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"No space left on device", "storage cap exceeded"})
  void aFullTargetGivesUpOutdatedRunsButNotTheLast(String error) throws Exception {
    String second = backUp();
    IOException full = new IOException(error);
    assertThat(directory.makeRoom(full, DAY, List::of)).isFalse();
    now = now.plus(YEAR);
    assertThat(directory.makeRoom(new IOException("Access denied"), DAY, List::of)).isFalse();
    assertThat(directory.makeRoom(full, DAY, List::of)).isTrue();
    assertThat(directory.makeRoom(full, DAY, List::of)).isFalse();
    assertThat(keptWith(DAY)).containsExactly(second);
  }

  @Test
  void aClusterContinuesTheNodeThatItGrewFrom() {
    BackupOrigin grown = new BackupOrigin("named", "random", List.of("store", "second", "third"));
    assertThat(grown.continues(ORIGIN)).isTrue();
    assertThat(ORIGIN.continues(grown)).isFalse();
    assertThat(new BackupOrigin("cluster", "", List.of("other")).continues(ORIGIN)).isFalse();
  }

  @Test
  void aFullDiskLeavesTheEarlierBackupAndNothingElse() throws IOException {
    Map<String, Long> before = target.list();
    RunWriter next = RunWriter.begin(new SmallDisk(target, 1), 9000);
    byte[] value = new byte[1 << 20];
    new Random(1).nextBytes(value);

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 100; i++) {
                next.add(StoredChange.entry(new byte[] {1}, value, i, 0));
                next.maybeEndPart(RunWriter.NO_CURSOR);
              }
            })
        .hasMessageContaining("No space");
    assertThat(target.list()).hasSize(before.size() + 1);
    directory.discard(next);

    assertThat(target.list()).isEqualTo(before);
    assertThat(directory.problems(directory.runs(), true)).isEmpty();
  }

  /** Has space for a number of files, and deletes none. */
  private static final class SmallDisk implements FakeTarget {
    private final Target disk;
    private int files;

    SmallDisk(Target disk, int files) {
      this.disk = disk;
      this.files = files;
    }

    @Override
    public void create(String name, byte[] content) throws IOException {
      if (content.length > 0 && files-- <= 0) {
        throw new IOException("No space left on device");
      }
      disk.create(name, content);
    }

    @Override
    public byte[] read(String name) throws IOException {
      return disk.read(name);
    }

    @Override
    public Map<String, Long> list() throws IOException {
      return disk.list();
    }

    @Override
    public void delete(String name) throws IOException {
      throw new IOException("Access denied");
    }

    @Override
    public String place(String name) {
      return disk.place(name);
    }
  }
}
