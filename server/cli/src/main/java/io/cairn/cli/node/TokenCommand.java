package io.cairn.cli.node;

import io.cairn.cli.shell.BaseCommand;
import picocli.CommandLine.Command;

/** {@code cairn token}: the group of its subcommands. */
@Command(
    name = "token",
    description = "Create authentication tokens for users.",
    subcommands = TokenNewCommand.class,
    footer = "  cairn token new billing.token")
public final class TokenCommand extends BaseCommand {}
