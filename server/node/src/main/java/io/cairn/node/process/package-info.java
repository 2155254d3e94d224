/**
 * Internal: what a node needs of its process: memory, the modules of the JDK, and the versions of
 * its libraries.
 */
@NullMarked
package io.cairn.node.process;

import org.jspecify.annotations.NullMarked;
