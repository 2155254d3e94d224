/** Internal: the seeded run, which mixes faults and gives the verdict. Begin with {@code Round}. */
@NullMarked
package io.cairn.reliability.run;

import org.jspecify.annotations.NullMarked;
