package io.cairn.cli.log;

import io.cairn.cli.shell.BaseCommand;
import picocli.CommandLine.Command;

/** {@code cairn log}: the group of its subcommands. */
@Command(
    name = "log",
    description = "Inspect the write-ahead log of a stopped node, without changing it.",
    subcommands = {LogDumpCommand.class, LogVerifyCommand.class},
    footer = {"  cairn log verify --data-dir cairn-data", "  cairn log dump --data-dir cairn-data"})
public final class LogCommand extends BaseCommand {}
