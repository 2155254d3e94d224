/** Internal: records what a call waits for, and explains the time of a call that was slow. */
@NullMarked
package io.cairn.node.trace;

import org.jspecify.annotations.NullMarked;
