/** Internal: runs with more load than a node's disk can take. */
@NullMarked
package io.cairn.reliability.size;

import org.jspecify.annotations.NullMarked;
