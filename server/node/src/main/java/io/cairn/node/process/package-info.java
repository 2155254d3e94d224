/**
 * Internal: nodes in processes of their own, for the demo, cairn-test, fault runs and benchmarks.
 */
@NullMarked
package io.cairn.node.process;

import org.jspecify.annotations.NullMarked;
