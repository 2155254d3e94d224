/** Internal: {@code cairn log}: reads the log of a stopped node. */
@NullMarked
package io.cairn.cli.log;

import org.jspecify.annotations.NullMarked;
