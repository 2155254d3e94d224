/**
 * Fuzzes Cairn's own parsers with Jazzer. The targets for parsers that are not public are in their
 * packages, in classes named {@code *Targets}.
 */
@NullMarked
package io.cairn.fuzz;

import org.jspecify.annotations.NullMarked;
