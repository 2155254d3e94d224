/**
 * Internal: flow control, which decides whether work may begin, must wait, or is refused.
 *
 * <p>A node can run out of four resources. Each has one measure and one rule, and nothing is
 * refused or delayed while the measure shows room. Refusals and delays are counted under the name
 * of their {@link Limit}.
 *
 * <p><b>Heap.</b> Work takes its bytes from an {@link Account} before it allocates them, and is
 * refused if they do not fit. The {@link HeapAccount} divides the heap among the kinds of work, so
 * that all together fit. A call enters through {@link Admission}, and holds a {@link Share} until
 * its answer has left. Writes are charged again from the log until they are in a store ({@link
 * io.cairn.replication.core.replica.NodeBudget}). Three kinds of memory lie beside the heap, and
 * have limits of their own: requests that are still arriving ({@link PartialRequests}), messages of
 * scans that are still leaving ({@link ScanMemory}), and the stores' write buffers ({@link
 * WriteMemory}). {@link OpenCalls} bounds all calls and parsed requests, admitted or not.
 *
 * <p><b>Disk space.</b> The measure is the free space above {@code log.disk-reserve}. Without it,
 * the logs refuse puts, so that deletes and compactions can still free some ({@link
 * io.cairn.replication.core.log.LogSpace}). Open cursors keep overwritten values on disk, and are
 * held to the same measure by {@link SlowCursors}.
 *
 * <p><b>The disk's speed.</b> Nobody knows it beforehand, so the measure is the backlog. Where a
 * caller waits in that backlog, a {@link WorkQueue} refuses the calls that would miss their
 * deadlines. The backlog of a connection is made visible for this by its {@link InputQueue}. Where
 * nobody waits, as for compactions, a {@link Throttle} makes the writers wait, by holding their
 * answers back. Background work that could take all of the time gets a {@link DutyCycle}.
 *
 * <p><b>Connections.</b> Each takes a file descriptor. The {@link FileBudget} gives the ports what
 * the stores leave, and a {@link ConnectionLimit} holds each port to that.
 *
 * <p>A party that stops reading would keep its part of a resource for ever. So one rule stands
 * above all four: when a resource is short, the {@link Holder} that has been idle the longest loses
 * what it holds. Its client resumes where it was.
 *
 * <p>The rules get the time from their callers, so {@code FlowProperties} can drive them together.
 * Two of them are shared with other modules, and live below the node: clients shed load by the
 * {@link io.cairn.api.StandingQueue} too, and the metadata port has a {@link
 * io.cairn.files.ConnectionTable} too.
 */
@NullMarked
package io.cairn.node.flow;

import org.jspecify.annotations.NullMarked;
