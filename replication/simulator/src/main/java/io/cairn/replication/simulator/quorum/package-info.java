/** Internal: simulates the members of the metadata quorum, over a model of Raft. */
@NullMarked
package io.cairn.replication.simulator.quorum;

import org.jspecify.annotations.NullMarked;
