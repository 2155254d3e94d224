/** Internal: {@code cairn bench}: the command, its load driver, and the report. */
@NullMarked
package io.cairn.cli.bench;

import org.jspecify.annotations.NullMarked;
