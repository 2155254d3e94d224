/** Internal: weeks in the life of a cluster. Start reading at {@code OrdinaryLife}. */
@NullMarked
package io.cairn.replication.simulator.life;

import org.jspecify.annotations.NullMarked;
