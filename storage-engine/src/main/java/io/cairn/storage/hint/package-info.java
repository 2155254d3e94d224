/**
 * Internal: read hints, which tell the kernel which blocks of the table files a batch of gets will
 * need, so that the disk reads them all at once. Start at {@link io.cairn.storage.hint.ReadHints}.
 *
 * <p>To find a block, this package reads the Bloom filters and indexes of RocksDB's table format,
 * without verifying their checksums. That is safe because RocksDB still answers every get. A hint
 * that is wrong, stale or missing only costs time, so an unknown format or a damaged file simply
 * gives no hint. The design is in docs/internals/decisions/0023-read-hints.md.
 */
@NullMarked
package io.cairn.storage.hint;

import org.jspecify.annotations.NullMarked;
