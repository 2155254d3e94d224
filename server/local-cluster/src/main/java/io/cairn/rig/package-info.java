/** Internal: local nodes, and load on them. */
@NullMarked
package io.cairn.rig;

import org.jspecify.annotations.NullMarked;
