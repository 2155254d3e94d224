/**
 * Internal: passes requests on to the nodes that have their shards, for clients that do not route.
 */
@NullMarked
package io.cairn.node.forward;

import org.jspecify.annotations.NullMarked;
