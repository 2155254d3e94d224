/**
 * Internal: the replication protocol as pure functions. It uses the JDK alone, and no clock,
 * threads, randomness or IO. Each package uses only those above it in this list:
 *
 * <ul>
 *   <li>{@code record}: the format of the log's records
 *   <li>{@code log}: the interface to a log, and data structures about its records
 *   <li>{@code link}: the measurements of the network between the nodes
 *   <li>{@code metadata}: what the nodes of a cluster agree on, and how it may change
 *   <li>{@code transaction}: the transactions over several shards, as one shard's log records them
 *   <li>{@code replica}: the state machine of a replica, which leads or follows
 *   <li>{@code feed}: the changes that subscriptions get
 *   <li>{@code commit}: two-phase commit of transactions over several shards
 *   <li>{@code cluster}: heartbeats, links and the controller's work
 * </ul>
 */
@NullMarked
package io.cairn.replication.core;

import org.jspecify.annotations.NullMarked;
