/**
 * Internal: closed loops and fair comparisons, for the benchmarks and the fault run. The clients of
 * other stores run them too, so they use nothing of Cairn but {@code io.cairn.rig.load}.
 */
@NullMarked
package io.cairn.timing;

import org.jspecify.annotations.NullMarked;
