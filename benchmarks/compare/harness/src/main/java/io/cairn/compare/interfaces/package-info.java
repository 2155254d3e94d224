/** The command {@code interfaces}, which times each feature through each interface. */
@NullMarked
package io.cairn.compare.interfaces;

import org.jspecify.annotations.NullMarked;
