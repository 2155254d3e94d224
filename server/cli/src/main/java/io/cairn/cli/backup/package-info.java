/** Internal: the options and the output of {@code cairn backup} and {@code cairn restore}. */
@NullMarked
package io.cairn.cli.backup;

import org.jspecify.annotations.NullMarked;
