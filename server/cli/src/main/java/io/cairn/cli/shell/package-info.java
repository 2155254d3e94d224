/**
 * Internal: the common part of all commands: streams, exit codes, options, the connection to a
 * node, and printing.
 */
@NullMarked
package io.cairn.cli.shell;

import org.jspecify.annotations.NullMarked;
