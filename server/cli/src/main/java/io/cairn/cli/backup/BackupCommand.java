package io.cairn.cli.backup;

import io.cairn.cli.shell.BaseCommand;
import picocli.CommandLine.Command;

/** {@code cairn backup}: the group of its subcommands. */
@Command(
    name = "backup",
    description = "Create and verify consistent backups of the whole cluster.",
    subcommands = {
      CreateCommand.class,
      FollowCommand.class,
      ListCommand.class,
      SalvageCommand.class,
      DismissCommand.class,
    },
    footer = {
      "  cairn backup create /backups --keep 14d     one backup, while the cluster serves",
      "  cairn backup follow /backups --keep 14d     continuous backup, for point-in-time recovery",
      "  cairn backup list /backups --verify",
      "  cairn restore /backups"
    })
public final class BackupCommand extends BaseCommand {}
