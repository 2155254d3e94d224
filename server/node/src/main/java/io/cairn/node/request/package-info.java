/**
 * Internal: how requests enter the node and answers leave it: the gate with all checks, single
 * calls and pipelined streams.
 */
@NullMarked
package io.cairn.node.request;

import org.jspecify.annotations.NullMarked;
