/** Local nodes, and load on them. Internal. */
@NullMarked
package io.cairn.rig;

import org.jspecify.annotations.NullMarked;
