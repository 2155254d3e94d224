package io.cairn.node.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.LastCut;
import io.cairn.v1.UnfinishedRestore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupNotesTest {
  @TempDir Path folder;
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");

  private BackupNotes open() {
    return new BackupNotes(folder, () -> now);
  }

  private static BackupsRequest cut(long intervalMillis) {
    return BackupsRequest.newBuilder()
        .setStoredCut(LastCut.newBuilder().setIntervalMillis(intervalMillis))
        .build();
  }

  private static BackupsRequest begin(String prefix) {
    return BackupsRequest.newBuilder()
        .setBeginRestore(UnfinishedRestore.newBuilder().setKeys(keys(prefix)).setRun(prefix))
        .build();
  }

  private static BackupsRequest end(String prefix) {
    return BackupsRequest.newBuilder().setEndRestore(keys(prefix)).build();
  }

  private static KeyRange keys(String prefix) {
    return KeyRange.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).build();
  }

  @ParameterizedTest
  @CsvSource({"60000, PT12M", "0, PT26H"})
  void theLastRestorePointBecomesOverdue(long intervalMillis, Duration due) {
    BackupNotes notes = open();
    notes.apply(cut(intervalMillis));
    now = now.plus(due);
    assertThat(notes.status().getLastCut().getOverdue()).isFalse();
    now = now.plusMillis(1);
    assertThat(notes.status().getLastCut().getOverdue()).isTrue();
  }

  @Test
  void aRestorePointWithAFutureDateIsOverdueAndIsReplacedByTheNextOne() {
    BackupNotes notes = open();
    notes.apply(cut(0));
    now = now.minus(Duration.ofDays(365));
    assertThat(notes.status().getLastCut().getOverdue()).isTrue();
    notes.apply(cut(0));
    assertThat(notes.status().getLastCut().getAgeMillis()).isZero();
  }

  @Test
  void aRestoreEndsOnlyWithAllItsKeysAndStaysEndedAfterAMergeWithOlderNotes() {
    BackupNotes one = open();
    BackupNotes other = open();
    one.apply(begin("a/1"));
    other.apply(begin("b/"));
    other.merge(one.all());
    one.apply(end("a/"));
    other.apply(end("b/1"));
    one.merge(other.all());
    other.merge(one.all());
    assertThat(one.all()).isEqualTo(other.all());
    assertThat(one.status().getUnfinishedRestoresList())
        .map(UnfinishedRestore::getRun)
        .containsExactly("b/");
  }

  private static BackupsRequest leased(BackupsRequest request, long lease) {
    return request.toBuilder().setLease(lease).build();
  }

  @Test
  void anOverlappingRestoreRevokesALeasePermanently() {
    BackupNotes notes = open();
    notes.apply(leased(begin("a/"), 1));
    notes.apply(leased(begin("b/"), 2));
    assertThat(notes.holds(1) && notes.holds(2)).isTrue();

    notes.apply(leased(begin("a/1"), 3));
    notes.apply(leased(end("a/"), 1));
    assertThat(List.of(1L, 2L, 3L)).filteredOn(notes::holds).containsExactly(2L, 3L);

    notes.apply(leased(end("a/1"), 3));
    for (int i = 0; i <= BackupNotes.MAX_RESTORES; i++) {
      notes.apply(begin("c" + i));
      notes.apply(end("c"));
    }
    assertThat(List.of(1L, 2L, 3L)).filteredOn(notes::holds).containsExactly(2L);
    assertThat(notes.status().getUnfinishedRestoresList()).hasSize(2);
  }

  @Test
  void bothNodesGiveTheLeaseToTheLaterOfTwoConcurrentRestores() {
    BackupNotes one = open();
    BackupNotes other = open();
    one.apply(leased(begin("a/"), 1));
    now = now.plusMillis(1);
    other.apply(leased(begin(""), 2));
    one.merge(other.all());
    other.merge(one.all());
    assertThat(List.of(one, other)).allMatch(notes -> notes.holds(2) && !notes.holds(1));
  }

  @Test
  void aRetriedBeginKeepsItsLeaseButIsIgnoredAfterALaterRestore() {
    BackupNotes notes = open();
    BackupsRequest first = leased(begin("a/"), 1).toBuilder().setPlannedStamp(0).build();
    notes.apply(first);
    notes.apply(first);
    assertThat(notes.holds(1)).isTrue();

    notes.apply(leased(begin("a/"), 2));
    notes.apply(leased(end("a/"), 2));
    notes.apply(first);
    assertThat(notes.status().getUnfinishedRestoresList()).isEmpty();
  }

  @Test
  void theNotesAreBounded() {
    BackupNotes notes = open();
    for (String round : List.of("a", "b")) {
      for (int i = 0; i <= BackupNotes.MAX_RESTORES; i++) {
        assertThat(notes.apply(begin(round + i))).isEqualTo(i < BackupNotes.MAX_RESTORES);
      }
      assertThat(notes.apply(begin(round + 0))).isTrue();
      notes.apply(end(""));
    }
    assertThat(notes.all()).hasSize(BackupNotes.MAX_RESTORES);
  }

  @Test
  void aDamagedFileCountsAsEmpty() throws IOException {
    BackupNotes.saveFormerId(folder, "id");
    assertThat(open().status().getFormerClusterId()).isEqualTo("id");
    Files.writeString(folder.resolve("backup-notes"), "rot", StandardOpenOption.APPEND);
    assertThat(open().all()).isEmpty();
  }
}
