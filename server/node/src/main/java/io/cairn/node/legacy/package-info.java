/**
 * Internal: reads files that only old releases wrote. It stays for as long as their data must open.
 * {@link io.cairn.node.legacy.FirstDirectory} reads what is peculiar to release 0.1.
 *
 * <p>These cases are one branch of the code that reads today's files, and stay there:
 *
 * <ul>
 *   <li>{@code ShardFolders.expect}: a shard's folder of release 0.1 has data, but no owner.
 *   <li>{@code NodeConfigLoader.keepFormerName}: releases 0.1 and 0.2 read {@code cluster.name: no}
 *       as "false", and the cluster keeps that name.
 *   <li>{@code CheckedText} and {@code IdentityFile}: old releases wrote small files without a
 *       checksum or a copy. After such a release has run, {@code Incarnations} ignores its stale
 *       copy, and {@code DataDirectory.dropStaleNotes} deletes the notes that the release did not
 *       update.
 *   <li>{@code BackupNotes}: the note of a restore has no stamp of its own before release 0.6.
 * </ul>
 */
@NullMarked
package io.cairn.node.legacy;

import org.jspecify.annotations.NullMarked;
