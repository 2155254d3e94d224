/**
 * Internal: time, chance, links, logs and stores of a run, and the shape that its seed gives it.
 */
@NullMarked
package io.cairn.replication.simulator.world;

import org.jspecify.annotations.NullMarked;
