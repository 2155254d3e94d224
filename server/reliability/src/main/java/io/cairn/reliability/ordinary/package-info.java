/**
 * Internal: ordinary days, on which nothing is broken. They show whether a protection harms a
 * healthy installation. Start reading at {@link io.cairn.reliability.ordinary.Day}.
 */
@NullMarked
package io.cairn.reliability.ordinary;

import org.jspecify.annotations.NullMarked;
