package io.cairn.backup;

import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.stopped.Salvage;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a backup with one restore point from the data directories of stopped nodes, as in {@code
 * cairn backup salvage}.
 */
public final class SalvagedBackup implements Salvage.Sink {

  /** The number of keys that were stored, and what the backup is known to lack. */
  public record Result(long keys, Salvage.Result found) {}

  private final RunWriter run;
  private final BackupListener listener;
  private Meter meter = Meter.NONE;
  private long keys;
  private long keysBefore;

  private SalvagedBackup(RunWriter run, BackupListener listener) {
    this.run = run;
    this.listener = listener;
  }

  /**
   * Stores all that can be read, and changes nothing in the data directories.
   *
   * @param scratch an existing directory for the copies of one shard at a time
   */
  public static Result run(BackupDirectory directory, List<Path> from, Path scratch)
      throws IOException {
    SalvagedBackup backup = new SalvagedBackup(directory.beginRun(), directory.listener());
    try {
      backup.listener.say("Checking the logs.");
      Salvage.Result found = Salvage.run(from, scratch, backup);
      BackupOrigin origin =
          new BackupOrigin(found.identity().clusterId(), found.identity().randomId(), List.of());
      directory.storeSalvagedCut(backup.run, origin, found.bounds(), gaps(found));
      return new Result(backup.keys, found);
    } catch (IOException | RuntimeException failed) {
      directory.discard(backup.run);
      throw failed;
    } finally {
      backup.meter.close();
    }
  }

  private static List<Gap> gaps(Salvage.Result found) {
    List<Gap> gaps = new ArrayList<>();
    found.missing().ranges().forEach(keys -> gaps.add(new Gap(Gap.Kind.MISSING, keys)));
    found.inDoubt().ranges().forEach(keys -> gaps.add(new Gap(Gap.Kind.IN_DOUBT, keys)));
    found.mayBeOutdated().ranges().forEach(keys -> gaps.add(new Gap(Gap.Kind.BEHIND, keys)));
    return gaps;
  }

  @Override
  public void put(byte[] key, byte[] value, long version, long expiresMillis) throws IOException {
    run.add(StoredChange.entry(key, value, version, expiresMillis));
    run.maybeEndPart(RunWriter.NO_CURSOR);
    keys++;
    meter.update(keys - keysBefore);
  }

  @Override
  public void delete(Range range, long version) throws IOException {
    byte[] start = range.start().toByteArray();
    run.add(
        range.isSingleKey()
            ? new StoredChange(StoredChange.Kind.DELETE, start, new byte[0], version, 0)
            : new StoredChange(
                StoredChange.Kind.RANGE_DELETE, start, range.end().toByteArray(), version, 0));
  }

  @Override
  public void onReplica(int shard, int nodeId, int shardsLeft, long estimate) {
    meter.close();
    listener.say(
        "Reading shard " + shard + " from node " + nodeId + " (" + shardsLeft + " more to come).");
    meter = listener.begin(Stage.SALVAGE, estimate);
    keysBefore = keys;
  }

  @Override
  public void onTrouble(String sentence) {
    listener.say(sentence);
  }
}
