/**
 * Internal: the nodes of a fault run, on hosts in network namespaces and on disks that can fail.
 * Begin with {@code Cluster}.
 */
@NullMarked
package io.cairn.reliability.bed;

import org.jspecify.annotations.NullMarked;
