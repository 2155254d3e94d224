/**
 * Internal: compaction and disk space: when level 0 is compacted, how compactions fit into the free
 * space, and how the space of deleted and overwritten data is measured and reclaimed.
 */
@NullMarked
package io.cairn.storage.compaction;

import org.jspecify.annotations.NullMarked;
