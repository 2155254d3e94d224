/** Tests with the data directories that releases have written. */
@NullMarked
package io.cairn.node.releases;

import org.jspecify.annotations.NullMarked;
