/** Internal: the node's part in its cluster: its membership, and the answers to other nodes. */
@NullMarked
package io.cairn.node.cluster;

import org.jspecify.annotations.NullMarked;
