/**
 * Internal, except for {@link io.cairn.node.data.NodeStartException}: the node's data directory:
 * its lock, its identity and the checks of its contents.
 */
@NullMarked
package io.cairn.node.data;

import org.jspecify.annotations.NullMarked;
