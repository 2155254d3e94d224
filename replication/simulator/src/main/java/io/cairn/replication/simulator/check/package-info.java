/**
 * Internal: the checks. They watch what replicas do to their disks, and do not trust what replicas
 * report.
 */
@NullMarked
package io.cairn.replication.simulator.check;

import org.jspecify.annotations.NullMarked;
