/** Internal: the faults that a run can draw. Begin with {@code Table}. */
@NullMarked
package io.cairn.reliability.faults;

import org.jspecify.annotations.NullMarked;
