package io.cairn.storage.db;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import org.junit.jupiter.api.Test;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** The mapping from RocksDB's errors to ours. */
class StoreErrorsTest {

  @Test
  void mapsEachCodeToWhatToDo() {
    assertThat(category(Status.Code.Corruption, Status.SubCode.None))
        .isEqualTo(Category.CORRUPTION);
    assertThat(category(Status.Code.IOError, Status.SubCode.NoSpace)).isEqualTo(Category.NO_SPACE);
    assertThat(category(Status.Code.IOError, Status.SubCode.None)).isEqualTo(Category.FAILED);
    for (Status.Code code :
        new Status.Code[] {
          Status.Code.Busy, Status.Code.Incomplete, Status.Code.TryAgain, Status.Code.TimedOut
        }) {
      assertThat(category(code, Status.SubCode.None)).as("%s", code).isEqualTo(Category.BUSY);
    }
    assertThat(category(Status.Code.InvalidArgument, Status.SubCode.None))
        .isEqualTo(Category.FAILED);
    assertThat(StoreErrors.category(new RocksDBException("no status"))).isEqualTo(Category.FAILED);
  }

  @Test
  void aFailedReadIsDamageUntilAllWasReadAgain() {
    Status status = new Status(Status.Code.IOError, Status.SubCode.None, "x");
    StoreErrors errors = new StoreErrors("store");
    errors.of(
        "flush",
        new RocksDBException("While appending to file: 8.sst: Eingabe-/Ausgabefehler", status));
    assertThat(errors.damageOrNull()).isNull();
    errors.of(
        "get",
        new RocksDBException("While pread offset 0 len 9: 8.sst: Eingabe-/Ausgabefehler", status));
    assertThat(errors.damageOrNull()).isNotNull();
    errors.forgetReadError();
    assertThat(errors.damageOrNull()).isNull();
  }

  @Test
  void keysAreTakenOutOfRocksDbsMessages() {
    RocksDBException cause =
        new RocksDBException(
            "L1 has overlapping ranges: file #7 largest key: '73656372' seq:1, type:1",
            new Status(Status.Code.Corruption, Status.SubCode.None, "x"));
    StoreException failure = new StoreErrors("store").of("open", cause);
    assertThat(failure).hasMessageContaining("file #7 largest key: (hidden) seq:1");
    assertThat(failure.getCause()).hasMessageNotContaining("73656372");
    assertThat(failure.category()).isEqualTo(Category.CORRUPTION);
  }

  private static Category category(Status.Code code, Status.SubCode subCode) {
    return StoreErrors.category(new RocksDBException("x", new Status(code, subCode, "state")));
  }

  @Test
  void saysWhereWhatAndWhatToDo() {
    RocksDBException cause =
        new RocksDBException(
            "No space left", new Status(Status.Code.IOError, Status.SubCode.NoSpace, "x"));
    assertThat(new StoreErrors("store /data").of("apply", cause))
        .hasMessage(
            "store /data: apply failed: No space left; free disk space or inodes, and the store recovers automatically")
        .hasCause(cause);
  }
}
