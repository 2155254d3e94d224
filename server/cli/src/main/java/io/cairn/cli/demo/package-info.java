/** Internal: {@code cairn demo}: a cluster on this machine that loses its leader, but no write. */
@NullMarked
package io.cairn.cli.demo;

import org.jspecify.annotations.NullMarked;
