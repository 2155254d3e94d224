/**
 * Internal: a whole cluster in one thread and in virtual time. All faults come from one seed, and
 * the same seed gives the same run, byte for byte. Never shipped. Begin with {@link
 * io.cairn.replication.simulator.Simulation}.
 *
 * <p>Each of these packages uses only those before it: {@code history}, {@code world}, {@code
 * check}, {@code node}, {@code workload}.
 */
@NullMarked
package io.cairn.replication.simulator;

import org.jspecify.annotations.NullMarked;
