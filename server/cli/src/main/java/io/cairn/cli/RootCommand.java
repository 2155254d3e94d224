package io.cairn.cli;

import io.cairn.cli.backup.BackupCommand;
import io.cairn.cli.backup.RestoreCommand;
import io.cairn.cli.bench.BenchCommand;
import io.cairn.cli.cluster.ClusterCommand;
import io.cairn.cli.cluster.StatusCommand;
import io.cairn.cli.data.ClearCommand;
import io.cairn.cli.data.DeleteCommand;
import io.cairn.cli.data.ExistsCommand;
import io.cairn.cli.data.ExpireCommand;
import io.cairn.cli.data.ExportCommand;
import io.cairn.cli.data.GetCommand;
import io.cairn.cli.data.ImportCommand;
import io.cairn.cli.data.IncrementCommand;
import io.cairn.cli.data.KeysCommand;
import io.cairn.cli.data.LockCommand;
import io.cairn.cli.data.LocksCommand;
import io.cairn.cli.data.PutCommand;
import io.cairn.cli.data.ScanCommand;
import io.cairn.cli.data.TxnCommand;
import io.cairn.cli.data.WatchCommand;
import io.cairn.cli.demo.DemoCommand;
import io.cairn.cli.log.LogCommand;
import io.cairn.cli.node.ConfigCommand;
import io.cairn.cli.node.MigrateCommand;
import io.cairn.cli.node.StartCommand;
import io.cairn.cli.node.TokenCommand;
import io.cairn.cli.shell.CommandWithHelp;
import io.cairn.cli.shell.Shell;
import io.cairn.cli.top.TopCommand;
import io.cairn.cli.ui.UiCommand;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code cairn} command itself, which only has subcommands. It has no options that may stand
 * before a subcommand, because the launcher and {@link Main} choose the kind of process by the
 * first word.
 */
@Command(
    name = "cairn",
    versionProvider = VersionCommand.Lines.class,
    description = "Cairn: a durable, replicated key-value store.",
    footer = {
      "  cairn demo                   see a failover on three nodes, in which no write is lost",
      "  cairn start                  run a node here, its data in ./cairn-data",
      "  cairn put greeting hello     write a key, in another terminal",
      "  cairn get greeting           read it",
      "  cairn ui                     see the nodes, their load and the keys in a browser",
      "  cairn COMMAND --help         learn more, with examples",
      "",
      "Exit codes: 0 success; 1 failure, or get/exists found no such key; 2 usage"
          + " error; 3 node unhealthy;",
      "4 increment outside its bounds.",
      "Data goes to stdout, messages to stderr. NO_COLOR is respected."
    })
final class RootCommand extends CommandWithHelp {

  /** The subcommands, in the order of the help. */
  private static final Map<String, Class<?>> COMMANDS = new LinkedHashMap<>();

  static {
    COMMANDS.put("start", StartCommand.class);
    COMMANDS.put("put", PutCommand.class);
    COMMANDS.put("get", GetCommand.class);
    COMMANDS.put("delete", DeleteCommand.class);
    COMMANDS.put("increment", IncrementCommand.class);
    COMMANDS.put("expire", ExpireCommand.class);
    COMMANDS.put("txn", TxnCommand.class);
    COMMANDS.put("exists", ExistsCommand.class);
    COMMANDS.put("keys", KeysCommand.class);
    COMMANDS.put("scan", ScanCommand.class);
    COMMANDS.put("watch", WatchCommand.class);
    COMMANDS.put("lock", LockCommand.class);
    COMMANDS.put("locks", LocksCommand.class);
    COMMANDS.put("clear", ClearCommand.class);
    COMMANDS.put("import", ImportCommand.class);
    COMMANDS.put("export", ExportCommand.class);
    COMMANDS.put("backup", BackupCommand.class);
    COMMANDS.put("restore", RestoreCommand.class);
    COMMANDS.put("status", StatusCommand.class);
    COMMANDS.put("cluster", ClusterCommand.class);
    COMMANDS.put("top", TopCommand.class);
    COMMANDS.put("ui", UiCommand.class);
    COMMANDS.put("config", ConfigCommand.class);
    COMMANDS.put("token", TokenCommand.class);
    COMMANDS.put("log", LogCommand.class);
    COMMANDS.put("migrate", MigrateCommand.class);
    COMMANDS.put("bench", BenchCommand.class);
    COMMANDS.put("demo", DemoCommand.class);
    COMMANDS.put("version", VersionCommand.class);
    COMMANDS.put("completion", CompletionCommand.class);
    COMMANDS.put("help", CommandLine.HelpCommand.class);
  }

  private final Shell shell;

  @Option(
      names = {"-V", "--version"},
      versionHelp = true,
      description = "Show the version, as `cairn version` does.")
  boolean version;

  RootCommand(Shell shell) {
    this.shell = shell;
  }

  /**
   * Adds only the subcommands that a command line needs. Reading the annotations of all of them
   * would take longer than running most commands.
   *
   * @param first the first word of the command line, empty for none
   */
  static void addCommands(CommandLine root, String first) {
    Class<?> only = COMMANDS.get(first);
    if (only != null && !first.equals("help") && !first.equals("completion")) {
      root.addSubcommand(first, new CommandLine(only));
    } else {
      // Each subcommand needs its own CommandLine; otherwise the node's settings are not added as
      // options.
      COMMANDS.forEach((name, command) -> root.addSubcommand(name, new CommandLine(command)));
    }
  }

  @Override
  protected Shell shell() {
    return shell;
  }
}
