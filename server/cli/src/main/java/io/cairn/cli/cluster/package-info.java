/**
 * Internal: {@code cairn cluster} and {@code cairn status}: the state of the nodes, and its
 * changes.
 */
@NullMarked
package io.cairn.cli.cluster;

import org.jspecify.annotations.NullMarked;
