/**
 * A simulated cluster: replicas of one shard with their logs, stores and clients, in one thread and
 * in virtual time. All faults come from one seed, and the same seed gives the same run, byte for
 * byte. Never shipped.
 *
 * <p>{@code Simulation} runs the events. A {@code SimulatedNode} has a {@code NodeDisk} and a new
 * {@code SimulatedProcess} for each start, which runs the production replica code. {@code Nemesis},
 * {@code OldCopies} and {@code OperatorFaults} inject faults. {@code ReplicaChecks}, {@code
 * DiskTruth} and {@code ClusterTruth} check the results.
 */
@NullMarked
package io.cairn.replication.simulator;

import org.jspecify.annotations.NullMarked;
