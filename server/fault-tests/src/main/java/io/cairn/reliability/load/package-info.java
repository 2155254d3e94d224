/**
 * Internal: the calls of a fault run, and the checks of their histories. Begin with {@code Load}.
 */
@NullMarked
package io.cairn.reliability.load;

import org.jspecify.annotations.NullMarked;
