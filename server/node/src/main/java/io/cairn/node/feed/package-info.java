/** Internal: the change feed: sends committed changes to clients, from the log on disk. */
@NullMarked
package io.cairn.node.feed;

import org.jspecify.annotations.NullMarked;
