/**
 * Internal: commands: transactions, and writes that depend on the state of their key. The rules
 * that judge a command, split it by shard and join the answers.
 */
@NullMarked
package io.cairn.replication.core.command;

import org.jspecify.annotations.NullMarked;
