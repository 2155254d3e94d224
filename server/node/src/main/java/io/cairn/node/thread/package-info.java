/** Internal: the threads of a node, and how a failure stops them. */
@NullMarked
package io.cairn.node.thread;

import org.jspecify.annotations.NullMarked;
