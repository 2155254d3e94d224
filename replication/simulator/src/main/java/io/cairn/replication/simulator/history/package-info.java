/**
 * Internal: records what clients see of a cluster, and checks it: STRONG operations must be
 * linearizable, clients must see their own EVENTUAL writes, and all nodes must end with the same
 * entries. Does not depend on the simulation, so tests with real processes use it, too.
 */
@NullMarked
package io.cairn.replication.simulator.history;

import org.jspecify.annotations.NullMarked;
