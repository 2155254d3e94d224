/**
 * Internal: makes and restores backups. Begin with {@link io.cairn.backup.BackupDirectory}.
 *
 * <p>A <b>run</b> is a stored change feed: one copy of all keys, and the changes after it. A
 * <b>cut</b> is a restore point: a consistent state of the whole cluster, written as a version
 * bound for each key range. A restore writes those changes of a run that are below the bounds of
 * one cut.
 */
@NullMarked
package io.cairn.backup;

import org.jspecify.annotations.NullMarked;
