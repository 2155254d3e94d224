/**
 * Internal: reads data that only old releases wrote. It stays for as long as that data must open.
 *
 * <p>Release 0.1 spread the keys over shards by their hashes. A node cannot serve such shards, so
 * {@code cairn migrate} copies them into a new data directory ({@link
 * io.cairn.backup.legacy.Migration}). A restore uses the same code to prepare an empty directory.
 *
 * <p>The first backups, of release 0.3, have cuts that end before the cut's number and name no
 * stores. {@code StoredCut} reads them along with today's, and {@code SourceCluster.continues}
 * finds their cluster.
 */
@NullMarked
package io.cairn.backup.legacy;

import org.jspecify.annotations.NullMarked;
