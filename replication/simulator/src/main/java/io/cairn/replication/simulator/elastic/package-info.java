/**
 * Simulates a cluster whose nodes hold several shards, which are divided, moved and merged under
 * faults. Begin with {@link io.cairn.replication.simulator.elastic.ElasticSimulation}.
 */
@NullMarked
package io.cairn.replication.simulator.elastic;

import org.jspecify.annotations.NullMarked;
