/**
 * Internal: exposes real nodes to kills, power cuts, failing disks and other faults, and checks
 * every acknowledged write afterwards. {@code server/fault-tests/run} starts it;
 * docs/internals/testing.md explains how.
 */
@NullMarked
package io.cairn.reliability;

import org.jspecify.annotations.NullMarked;
