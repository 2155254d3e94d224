/**
 * Internal: lets each file operation of a node's steps fail, and damages each of its files. The
 * nodes run inside the sweep's processes, because thousands of cases each need several starts.
 */
@NullMarked
package io.cairn.reliability.sweep;

import org.jspecify.annotations.NullMarked;
