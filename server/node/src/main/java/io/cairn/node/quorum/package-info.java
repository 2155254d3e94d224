/**
 * Internal: this node's part in the metadata quorum: as a member, or as a node that asks the
 * members.
 */
@NullMarked
package io.cairn.node.quorum;

import org.jspecify.annotations.NullMarked;
