/**
 * Internal: clients, subscribers, operators and large faults: all that acts on the cluster from
 * outside.
 */
@NullMarked
package io.cairn.replication.simulator.workload;

import org.jspecify.annotations.NullMarked;
