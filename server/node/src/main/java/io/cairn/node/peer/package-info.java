/**
 * Internal: the connections between this node and the others, and the wire format of their
 * messages.
 */
@NullMarked
package io.cairn.node.peer;

import org.jspecify.annotations.NullMarked;
