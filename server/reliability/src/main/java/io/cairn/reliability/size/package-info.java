/** Internal: runs with much data, little memory, and more load than a node can take. */
@NullMarked
package io.cairn.reliability.size;

import org.jspecify.annotations.NullMarked;
