/** Internal: the node's health and its gauges, for probes and operators. */
@NullMarked
package io.cairn.node.status;

import org.jspecify.annotations.NullMarked;
