/**
 * Internal: the {@code cairn} command: its entry point, and the AOT cache that lets it start fast.
 * Each package below has some of the subcommands; {@code shell} has what they share.
 */
@NullMarked
package io.cairn.cli;

import org.jspecify.annotations.NullMarked;
