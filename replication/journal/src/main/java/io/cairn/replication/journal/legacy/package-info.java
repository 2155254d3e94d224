/**
 * Internal: reads files that only old releases wrote. It stays for as long as their data must open.
 *
 * <p>Release 0.2 kept the shared journal in plain files ({@link
 * io.cairn.replication.journal.legacy.PlainJournal}). Some releases also leave the copy of a log's
 * manifest behind without updating it, which {@code ManifestFile} checks.
 */
@NullMarked
package io.cairn.replication.journal.legacy;

import org.jspecify.annotations.NullMarked;
