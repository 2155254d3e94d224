/**
 * Internal: the rules by which a node opens, splits and deletes its replicas when the metadata
 * changes.
 */
@NullMarked
package io.cairn.replication.core.host;

import org.jspecify.annotations.NullMarked;
