package io.cairn.cli.node;

import io.cairn.cli.shell.BaseCommand;
import picocli.CommandLine.Command;

/** {@code cairn config}: the group of its subcommands. */
@Command(
    name = "config",
    description = "Inspect a node's configuration.",
    subcommands = ConfigShowCommand.class,
    footer = "  cairn config show --config cairn.yaml")
public final class ConfigCommand extends BaseCommand {}
