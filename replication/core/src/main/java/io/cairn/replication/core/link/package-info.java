/**
 * Internal: the network links between nodes. Each node measures its own links, and all nodes share
 * their measurements, so that each can tell which nodes reach each other well.
 */
@NullMarked
package io.cairn.replication.core.link;

import org.jspecify.annotations.NullMarked;
