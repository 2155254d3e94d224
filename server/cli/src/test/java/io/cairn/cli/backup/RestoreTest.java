package io.cairn.cli.backup;

import static io.cairn.backup.files.TestRuns.clear;
import static io.cairn.backup.files.TestRuns.cut;
import static io.cairn.backup.files.TestRuns.delete;
import static io.cairn.backup.files.TestRuns.put;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import io.cairn.backup.BackupClock;
import io.cairn.backup.BackupDirectory;
import io.cairn.backup.BackupListener;
import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.Restore;
import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.StoredCut;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.client.Change;
import io.cairn.client.Changes;
import io.cairn.client.Tuple;
import io.cairn.client.WatchOptions;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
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
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code cairn restore} of given runs, into a node with other shards and low limits. */
class RestoreTest {

  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final Range ALL = new Range(Key.EMPTY, Key.EMPTY);

  private static CairnNode node;
  private static CairnClient client;
  private static TestShell shell;

  @TempDir Path folder;
  private RunWriter run;

  @BeforeAll
  static void startNode(@TempDir Path data) {
    node =
        TestNode.start(
            data,
            Map.of("split-keys", "c,t", "limits.max-keys", "100", "limits.max-value", "4KiB"));
    client = TestNodes.clientOf(node).deadline(Duration.ofMinutes(1)).build();
    shell = TestNode.shell(node);
  }

  @AfterAll
  static void stopNode() {
    client.close();
    node.close();
  }

  @BeforeEach
  void beginEmpty() throws IOException {
    client.clear();
    run = RunWriter.begin(new DirectoryTarget(folder), 0);
  }

  private TestShell.Result restore(Path backups, String... options) {
    return shell.run(
        Stream.concat(
                Stream.of("restore", backups.toString(), "--lower-versions", "--yes"),
                Stream.of(options))
            .toArray(String[]::new));
  }

  private List<String> restored(String... options) {
    TestShell.Result result = restore(folder, options);
    assertThat(result.exitCode()).as(result.err()).isZero();
    return rows();
  }

  private List<String> restoredWithGaps(String... options) {
    TestShell.Result result = restore(folder, options);
    assertThat(result.exitCode()).as(result.err()).isEqualTo(ExitCode.UNHEALTHY);
    return rows();
  }

  private static List<String> rows() {
    return shell.run("scan", "--timeout", "1m").out().replace('\t', '=').lines().toList();
  }

  private void assertRefused(String sentence, String... options) {
    List<String> before = rows();
    TestShell.Result result = restore(folder, options);
    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err()).contains(sentence);
    assertThat(rows()).isEqualTo(before);
  }

  private static long ttlOf(String key) {
    return Objects.requireNonNull(client.get(key.getBytes(UTF_8))).ttlMillis();
  }

  @Test
  void aCutHasTheChangesBelowTheBoundsOfTheirKeys() throws IOException {
    cut(
        run,
        1000,
        5,
        50,
        put("a", "1", 4),
        put("a", "2", 5),
        put("x", "1", 49),
        clear("m", "", 50));
    cut(run, 2000, 8, 52, put("b", "1", 6), delete("a", 7), put("y", "1", 51), delete("b", 8));

    assertThat(restored("--to-time", "1970-01-01T00:00:01.999Z")).containsExactly("a=1", "x=1");
    assertRefused("--replace");
    assertThat(restored("--replace")).containsExactly("b=1", "y=1");
    assertRefused("oldest cut is of 1970-01-01T00:00:01.000Z", "--to-time", "1970-01-01T00:00Z");
  }

  @Test
  void aPrefixLeavesOtherKeysAloneAlsoWhereTheBackupClearsThem() throws IOException {
    cut(run, 1, 9, 9, put("b/old", "", 1), clear("", "m", 2), put("b/1", "1", 3), put("d", "1", 4));
    shell.run("put", "a", "live");
    shell.run("put", "b0", "live");

    assertThat(restored("--prefix", "b/")).containsExactly("a=live", "b/1=1", "b0=live");
    assertRefused("has keys in this range", "--prefix", "b/");
    assertRefused("no key in this range", "--prefix", "a", "--replace");
    assertThat(restored("--from", "b0", "--to", "e", "--replace"))
        .containsExactly("a=live", "b/1=1", "d=1");
  }

  @Test
  void timeRunsOnUnlessExpiredKeysAreKept() throws IOException {
    long now = System.currentTimeMillis();
    cut(run, now - 9 * HOUR, 9, 9, put("a", "before", 1));
    cut(run, now - 5 * HOUR, 9, 9, put("a", "lease", 2, now - HOUR), put("b", "1", 3, now + HOUR));

    assertThat(restored()).containsExactly("b=1");
    assertThat(ttlOf("b")).isBetween(HOUR / 2, HOUR + 1000);
    assertThat(restored("--replace", "--keep-expired")).containsExactly("a=lease", "b=1");
    assertThat(ttlOf("a")).isBetween(3 * HOUR, 4 * HOUR + 1000);
  }

  @Test
  void manyChangesOfTheSameKeysKeepTheirOrder() throws IOException {
    Random random = new Random(1);
    TreeMap<String, String> model = new TreeMap<>();
    for (int version = 0; version < 20_000; version++) {
      String key = (char) ('a' + random.nextInt(26)) + "" + random.nextInt(40);
      if (random.nextInt(4000) == 0) {
        run.add(clear(key, key + "5", version));
        model.subMap(key, key + "5").clear();
      } else if (random.nextInt(5) == 0) {
        run.add(delete(key, version));
        model.remove(key);
      } else {
        model.put(key, version + "x".repeat(random.nextInt(2000)));
        run.add(put(key, Objects.requireNonNull(model.get(key)), version));
      }
    }
    cut(run, 1, 20_000, 20_000);

    assertThat(restored()).isEqualTo(model.entrySet().stream().map(Object::toString).toList());
  }

  @Test
  void whatMustFailIsRefusedBeforeAnythingIsDeleted() throws IOException {
    shell.run("put", "a", "live");
    cut(run, 1000, 9, 9, put("b", "1", 1));
    cut(run, 2000, 9, 9, put("c", "x".repeat(5000), 2));
    assertRefused("limits.max-value", "--replace");

    Path part = folder.resolve(Run.partName(run.name(), 2));
    Files.write(part, new byte[0]);
    assertRefused(part + " is truncated", "--replace");
    Files.delete(part);
    assertRefused(part + " is missing", "--replace");
    assertThat(restored("--replace", "--to-time", "1970-01-01T00:00:01Z")).containsExactly("b=1");
  }

  @Test
  void thePlanIsPrintedAndADryRunEndsThere() throws IOException {
    cut(run, System.currentTimeMillis() - 50 * HOUR, 9, 9, put("b", "1", 1), clear("", "m", 2));
    shell.run("put", "a", "live");

    TestShell.Result result =
        restore(folder, "--replace", "--dry-run", "--to-time", "2999-01-01T00:00Z");

    assertThat(result.exitCode()).isZero();
    assertThat(result.err())
        .contains(
            "2d 2h old",
            "in the future",
            "ANOTHER cluster, 'cluster'",
            "delete 1 key, write 0 keys",
            "no key to write");
    assertThat(rows()).containsExactly("a=live");
  }

  @ParameterizedTest
  @CsvSource({
    "012, no, --verbose, a=live",
    "012, '', --verbose, a=live",
    "012, yes, --verbose, b=1",
    "012, '', --yes, b=1",
    "012, no, --to-time=1970-01-02T00:00Z, a=live",
    "0, '', --verbose, a=live",
    "12, '', --verbose, a=live",
    "'', '', --yes, b=1",
    "'', '', --to-time=1970-01-02T00:00Z, b=1"
  })
  void itDeletesOnlyAfterAConfirmationOrForAChosenTime(
      String terminals, String answer, String option, String left) throws IOException {
    cut(run, 1, 9, 9, put("b", "1", 1));
    shell.run("put", "a", "live");

    TestShell.Result result =
        TestNode.shell(node)
            .withTerminals(terminals)
            .withInput(answer)
            .run("restore", folder.toString(), "--lower-versions", "--replace", option);

    assertThat(rows()).containsExactly(left);
    assertThat(result.exitCode()).isEqualTo(left.equals("b=1") ? ExitCode.OK : ExitCode.FAILED);
  }

  @Test
  void onlyTheKeysOfTheCutAreWrittenAndCounted() throws IOException {
    addJobs();
    cut(run, 1, 9, 9, clear("job/", "job0", 2), put("k", "0", 3), put("k", "1", 4));

    try (Changes watch = client.watch(WatchOptions.all())) {
      List<Change> seen = new ArrayList<>(watch.next().changes());
      assertThat(restore(folder).err()).contains("restored: 1 key in");
      while (seen.isEmpty()) {
        seen.addAll(watch.next().changes());
      }
      assertThat(seen).extracting(change -> new String(change.key(), UTF_8)).containsExactly("k");
    }
    assertThat(rows()).containsExactly("k=1");
  }

  /** Adds more than a restore keeps in memory. */
  private void addJobs() throws IOException {
    for (int job = 0; job < 6000; job++) {
      run.add(put("job/" + job, "x".repeat(3000), 1));
    }
  }

  @Test
  void anotherPrefixLeavesTheLiveKeysAlone() throws IOException {
    cut(run, 1, 9, 9, put("b/", "0", 1), put("b/1", "1", 2), put("x", "2", 1));
    shell.run("put", "b/1", "live");

    assertThat(restored("--prefix", "b/", "--into", "old/"))
        .containsExactly("b/1=live", "old/=0", "old/1=1");
    assertRefused("has keys in this range", "--into", "old/");
    assertThat(restored("--into", "old/", "--replace"))
        .containsExactly("b/1=live", "old/b/=0", "old/b/1=1", "old/x=2");
    assertThat(restored("--from", "c", "--to", "y", "--into", "old/", "--replace")).hasSize(4);
    assertRefused(
        "limits.max-key", "--into", "n".repeat(client.describe().getLimits().getMaxKeyBytes() - 1));
    for (String into : List.of("", "b", "b/")) {
      assertThat(restore(folder, "--prefix", "b/", "--into", into, "--replace").exitCode())
          .isEqualTo(ExitCode.USAGE);
    }
  }

  private void salvageWithAGap(BackupOrigin origin) throws IOException {
    Range lost = new Range(Key.of("d".getBytes(UTF_8)), Key.of("f".getBytes(UTF_8)));
    run.add(put("b", "1", 1));
    run.add(put("d", "old", 1));
    run.add(put("e", "found", 1));
    run.flush(RunWriter.NO_CURSOR);
    run.cutAfterFlush(
        new StoredCut(
            1,
            origin,
            Frontier.of(List.of(new Frontier.Span(ALL, new Bound(0, 1, 9)))),
            1,
            List.of(new Gap(Gap.Kind.MISSING, lost))));
  }

  @Test
  void aMissingRangeUndoesNoDeleteInItsOwnCluster() throws IOException {
    salvageWithAGap(BackupOrigin.of(client.describe()));
    shell.run("put", "d", "live");
    assertThat(restore(folder, "--replace").err())
        .contains("of this cluster", "2 keys in MISSING ranges", "left out");
    assertThat(restoredWithGaps("--into", "x/"))
        .containsExactly("b=1", "d=live", "x/b=1", "x/d=old", "x/e=found");
    assertThat(restored("--prefix", "b", "--into", "y")).as("outside the gap").contains("y=1");
  }

  @Test
  void aMissingRangeIsNamedAndKeepsItsLiveKeys() throws IOException {
    salvageWithAGap(new BackupOrigin("lost", "", List.of()));
    shell.run("put", "d", "live");
    shell.run("put", "d2", "live");
    assertThat(restoredWithGaps()).containsExactly("b=1", "d=live", "d2=live", "e=found");
    shell.run("put", "f", "live");

    assertThat(restore(folder, "--replace").err())
        .contains(
            "may be old or deleted ones",
            "MISSING: all keys from 'd' below 'f'",
            "delete 2 keys, write 1 key");
    assertThat(rows()).containsExactly("b=1", "d=live", "d2=live", "e=found");
    assertRefused("MISSING", "--prefix", "d2", "--replace");
  }

  @Test
  void filesThatVanishAfterThePlanAreNotNeeded() throws Exception {
    cut(run, 1, 9, 9, put("b", "1", 1));
    shell.run("put", "a", "live");

    try (Restore restore = plan(replaceAll(null), sentence -> {})) {
      Files.delete(folder.resolve(Run.partName(run.name(), 1)));
      assertThat(restore.write()).isOne();
    }
    assertThat(rows()).containsExactly("b=1");
  }

  @Test
  void aRestoreNeedsNoScratchDirectory() throws Exception {
    addJobs();
    cut(run, 1, 9, 9, clear("job/1", "job/5999", 2), put("job/6", "new", 3));
    Map<String, Long> files = new DirectoryTarget(folder).list();
    List<String> said = new ArrayList<>();

    try (Restore restore = plan(replaceAll(null).scratch(folder.resolve("absent")), said::add)) {
      assertThat(restore.keysToWrite()).isEqualTo(446);
      assertThat(restore.write()).isEqualTo(446);
    }
    assertThat(rows()).hasSize(446).contains("job/6=new", "job/5999=" + "x".repeat(3000));
    assertThat(said).anyMatch(sentence -> sentence.contains("--scratch"));
    assertThat(new DirectoryTarget(folder).list()).as("no hold is left").isEqualTo(files);
  }

  @Test
  void anUnfinishedRestoreOfATupleIsNotShownAsOneOfItsBytes() throws Exception {
    Tuple user = Tuple.of("it's");
    cut(run, 1, 9, 9, StoredChange.entry(user.append(1).pack(), new byte[1], 1, 0));
    Range keys = new Range(Key.of(user.pack()), Key.of(Bytes.concat(user.pack(), new byte[] {-1})));

    interruptRequest(
        new Restore.Request(null, keys, true, false, true)
            .into(keys.start(), Key.of(Tuple.of("old").pack())));

    assertThat(shell.run("status").out())
        .contains("--tuple --prefix '(\"it\\u0027s\")' --into '(\"old\")'");
    assertThat(shell.run("backup", "dismiss", "restore").exitCode()).isZero();
  }

  @Test
  void aRepeatedRestoreTakesTheSameCut(@TempDir Path other) throws Exception {
    cut(run, 1000, 9, 9, put("b", "1", 1));
    interrupt(null);
    cut(run, 2000, 9, 9, put("b", "2", 2));
    assertThat(shell.run("status").out()).containsIgnoringCase("unfinished");
    assertThat(restore(other, "--replace").err()).contains("unfinished restore", "does not have");
    assertThat(restored("--replace")).containsExactly("b=1");
    assertThat(restored("--replace")).as("once it is finished").containsExactly("b=2");

    Instant later = Instant.ofEpochSecond(60);
    interrupt(later);
    cut(run, 3000, 9, 9, put("b", "3", 3));
    assertThat(restored("--replace", "--to-time", later.toString())).containsExactly("b=2");

    interrupt(later);
    assertThat(restored("--replace", "--to-time", "1970-01-01T00:00:01Z")).containsExactly("b=1");
  }

  @ParameterizedTest
  @CsvSource({"''", "new/"})
  void aRepeatedRestoreWritesOnlyWhatDiffersFromTheCut(String into) throws Exception {
    long expires = System.currentTimeMillis() + HOUR;
    cut(
        run,
        1,
        9,
        9,
        put("a", "1", 1),
        put("b", "1", 2),
        put("d", "1", 3, expires),
        put("n", "1", 1),
        put("x", "1", 2));
    interruptRequest(replaceAll(null).into(Key.EMPTY, Key.of(into.getBytes(UTF_8))));
    Map<String, Long> versions = new TreeMap<>();
    for (String key : List.of("a", "d", "x", "z")) {
      versions.put(key, client.put((into + key).getBytes(UTF_8), "1".getBytes(UTF_8)));
    }
    shell.run("put", into + "b", "changed");
    for (int i = 0; i < 40; i++) {
      client.put((into + "c" + i).getBytes(UTF_8), new byte[1]);
    }

    assertThat(into.isEmpty() ? restored("--replace") : restored("--replace", "--into", into))
        .isEqualTo(Stream.of("a", "b", "d", "n", "x").map(key -> into + key + "=1").toList());
    assertThat(ttlOf(into + "d")).isPositive();
    for (String key : List.of("a", "x")) {
      assertThat(Objects.requireNonNull(client.get((into + key).getBytes(UTF_8))).version())
          .as("%s is not written again", key)
          .isEqualTo(versions.get(key));
    }
  }

  @Test
  void aFileThatChangesUnderOneOfSeveralLanesLeavesTheRestoreUnfinished() throws Exception {
    Random random = new Random(1);
    for (int i = 1000; i < 1800; i++) {
      byte[] value = new byte[4000];
      random.nextBytes(value);
      run.add(StoredChange.entry(((i % 2 == 0 ? "a" : "x") + i).getBytes(UTF_8), value, 1, 0));
    }
    cut(run, 1, 9, 9);
    Path part = folder.resolve(Run.partName(run.name(), 1));
    byte[] sound = Files.readAllBytes(part);
    byte[] damaged = sound.clone();
    damaged[damaged.length - 1000] ^= 1;

    try (Restore restore = plan(replaceAll(null), sentence -> {})) {
      Files.write(part, damaged);
      assertThatThrownBy(restore::write).hasMessage(part + " has changed since it was checked");
    }
    assertThat(shell.run("status").out()).containsIgnoringCase("unfinished");

    Files.write(part, sound);
    assertThat(restore(folder, "--replace").err()).contains("restored: 800 keys");
    assertThat(restore(folder, "--replace", "--dry-run").err()).contains("delete 800 keys");
  }

  /** The first restore stands still after its plan, after its clear, or with a batch gathered. */
  @ParameterizedTest
  @CsvSource({"PLANNED, ''", "CLEARED, ''", "WRITING, ''", "PLANNED, x", "WRITING, x"})
  void aSupersededRestoreWritesNoMore(String moment, String prefix) throws Exception {
    cut(run, 1, 9, 9, put("a", "1", 1), put("x1", "1", 1), put("x2", "1", 2));
    String[] options =
        prefix.isEmpty()
            ? new String[] {"--replace"}
            : new String[] {"--replace", "--prefix", prefix};
    Runnable second =
        () -> {
          restored(options);
          shell.run("put", "x1", "new");
          shell.run("delete", "x2");
        };

    try (Restore first = plan(replaceAll(null), pausing(moment, second))) {
      if (moment.equals("PLANNED")) {
        second.run();
      }
      assertThatThrownBy(first::write).hasMessageContaining("nother restore");
    }
    assertThat(rows()).filteredOn(row -> row.startsWith("x")).containsExactly("x1=new");
    assertThat(shell.run("backup", "dismiss", "restore").exitCode()).isZero();
  }

  @Test
  void restoresOfDisjointRangesRunSideBySide() throws Exception {
    cut(run, 1, 9, 9, put("a", "1", 1), put("x1", "1", 1), put("x2", "1", 2));
    Range upper = new Range(Key.of("x".getBytes(UTF_8)), Key.EMPTY);
    Runnable lower = () -> restored("--replace", "--to", "x");

    try (Restore restore =
        plan(new Restore.Request(null, upper, true, false, true), pausing("WRITING", lower))) {
      lower.run();
      assertThat(restore.write()).isEqualTo(2);
    }
    assertThat(rows()).containsExactly("a=1", "x1=1", "x2=1");
  }

  /** Returns a listener that holds up all lanes of its restore while something else runs. */
  private static BackupListener pausing(String moment, Runnable meanwhile) {
    return new BackupListener() {
      @Override
      public void say(String sentence) {}

      @Override
      public Meter begin(Stage stage, long total) {
        if (stage == Stage.RESTORE && moment.equals("CLEARED")) {
          meanwhile.run();
        }
        return done -> {
          if (stage == Stage.RESTORE && moment.equals("WRITING") && done == 1) {
            meanwhile.run();
          }
        };
      }
    };
  }

  private void interrupt(@Nullable Instant time) throws Exception {
    interruptRequest(replaceAll(time));
  }

  private void interruptRequest(Restore.Request request) throws Exception {
    BackupListener killer =
        new BackupListener() {
          @Override
          public void say(String sentence) {}

          @Override
          public Meter begin(Stage stage, long total) {
            if (stage == Stage.RESTORE) {
              throw new IllegalStateException("killed");
            }
            return Meter.NONE;
          }
        };
    try (Restore restore = plan(request, killer)) {
      assertThatThrownBy(restore::write).hasMessage("killed");
    }
  }

  private static Restore.Request replaceAll(@Nullable Instant time) {
    return new Restore.Request(time, ALL, true, false, true);
  }

  private Restore plan(Restore.Request request, BackupListener listener) throws Exception {
    return Restore.plan(
        new BackupDirectory(new DirectoryTarget(folder), BackupClock.SYSTEM, listener),
        client,
        request);
  }

  @Test
  void versionsDoNotFall(@TempDir Path data) throws IOException {
    long bound = 1L << 41;
    cut(run, 1, 1, bound, put("x", "1", bound - 1));
    String backups = folder.toString();
    assertThat(shell.run("restore", backups).err()).contains("lower versions", "--prepare");
    assertThat(rows()).isEmpty();

    assertThat(shell.run("restore", backups, "--node-id", "3").err()).contains("needs --prepare");
    assertThat(shell.run("restore", backups, "--prepare", data.toString(), "--node-id", "0").err())
        .contains("from 1 to 65535");
    shell.run("restore", backups, "--prepare", data.toString(), "--node-id", "3").ok();
    assertThat(shell.run("restore", backups, "--prepare", data.toString()).err())
        .contains("is not empty");
    try (CairnNode prepared = TestNode.start(data, Map.of("node-id", "3"));
        CairnClient reader = CairnClient.connect(TestNodes.address(prepared))) {
      TestShell.Result result = TestNode.shell(prepared).run("restore", backups);
      assertThat(result.exitCode()).as(result.err()).isZero();
      assertThat(Objects.requireNonNull(reader.get("x".getBytes(UTF_8))).version())
          .isGreaterThanOrEqualTo(bound + (1L << 40));
    }
  }

  /**
   * `cairn backup follow` wrote these files. Never change them; record a new format beside them.
   */
  @Test
  void theRecordedBackupOfFormatOneIsRestored() {
    Path recorded = Path.of("src/test/resources/backups/format-1");
    List<String> cuts =
        shell.run("backup", "list", recorded.toString(), "--all").out().lines().toList();

    restore(
        recorded,
        "--to-time",
        cuts.getFirst().substring(0, cuts.getFirst().indexOf('\t')),
        "--keep-expired");
    assertThat(rows()).containsExactly("cart/1=apples", "cart/2=pears", "gone=soon", "user/1=Zoë");

    restore(recorded, "--replace", "--keep-expired");
    assertThat(rows())
        .containsExactly("empty=", "lease=held", "user/1=Zoé", "\\xff\\x00=\\x00\\xfe");
    assertThat(ttlOf("lease")).isBetween(23 * HOUR, 24 * HOUR);
  }
}
