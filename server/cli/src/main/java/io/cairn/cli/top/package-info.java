/** Internal: {@code cairn top}: the busiest keys, prefixes and callers of a cluster. */
@NullMarked
package io.cairn.cli.top;

import org.jspecify.annotations.NullMarked;
