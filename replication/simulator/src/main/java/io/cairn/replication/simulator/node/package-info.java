/**
 * Internal: nodes and the metadata quorum. They stand in for threads and IO, and run the rules of
 * {@code replication/core}.
 */
@NullMarked
package io.cairn.replication.simulator.node;

import org.jspecify.annotations.NullMarked;
