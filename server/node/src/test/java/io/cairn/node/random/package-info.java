/** Random requests to real nodes, through the client and the generated stubs. */
@NullMarked
package io.cairn.node.random;

import org.jspecify.annotations.NullMarked;
