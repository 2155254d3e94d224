/** Internal: the node's metrics and the HTTP server that publishes them. */
@NullMarked
package io.cairn.node.metrics;

import org.jspecify.annotations.NullMarked;
