/**
 * Internal: a replica's log on Chronicle Queue. The library only appends; order, durability,
 * recovery and reading are this package's own. The format is described in
 * docs/internals/log-format.md.
 */
@NullMarked
package io.cairn.replication.journal;

import org.jspecify.annotations.NullMarked;
