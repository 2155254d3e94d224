/** Internal: the rules by which a node founds, leaves and rejoins the metadata quorum. */
@NullMarked
package io.cairn.replication.core.quorum;

import org.jspecify.annotations.NullMarked;
