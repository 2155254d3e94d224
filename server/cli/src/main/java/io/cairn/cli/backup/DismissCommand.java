package io.cairn.cli.backup;

import io.cairn.api.Positions;
import io.cairn.cli.data.RangeOptions;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.KeyRange;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code cairn backup dismiss}. */
@Command(
    name = "dismiss",
    description = {
      "Make the cluster forget its last backup, or its unfinished restores.",
      "This clears their status messages and alerts. It changes no keys and no backup files.",
      "A dismissed restore that is still running stops."
    },
    footer = {
      "  cairn backup dismiss cut                        you have stopped taking backups",
      "  cairn backup dismiss restore                    you will not resume the restore",
      "  cairn backup dismiss restore --prefix users/    only those within these keys"
    })
final class DismissCommand extends ClientCommand {

  enum Note {
    CUT,
    RESTORE
  }

  @Parameters(
      paramLabel = "cut|restore",
      description = "What to forget: the last restore point (cut), or unfinished restores.")
  Note note;

  @Mixin RangeOptions range;
  @Mixin BytesOption bytes;

  @Override
  protected void checkArguments() {
    bytes.check();
    range.refuseEmpty();
    if (range.keys(bytes).isEmpty()) {
      throw CliException.usage("--from must be before --to.");
    }
    if (note == Note.CUT && !range.isEverything()) {
      throw CliException.usage(
          "A restore point (cut) covers all keys: leave out --prefix, --from and --to.");
    }
  }

  @Override
  protected int run(CairnClient client) {
    BackupStatus before = client.backups(BackupsRequest.getDefaultInstance());
    say(note == Note.CUT ? dismissCut(client, before) : dismissRestores(client, before));
    return ExitCode.OK;
  }

  private static String dismissCut(CairnClient client, BackupStatus before) {
    client.backups(BackupsRequest.newBuilder().setDismissCut(true).build());
    return before.hasLastCut()
        ? "Backups are no longer monitored, until the next one is made."
        : "The cluster knows of no backup.";
  }

  private String dismissRestores(CairnClient client, BackupStatus before) {
    KeyRange within = Positions.toWire(range.keys(bytes));
    BackupStatus after = client.backups(BackupsRequest.newBuilder().setEndRestore(within).build());
    return "Unfinished restores: "
        + before.getUnfinishedRestoresCount()
        + " before, "
        + after.getUnfinishedRestoresCount()
        + " now.";
  }
}
