/**
 * Internal, except for {@link io.cairn.node.CairnMember}: a node: combines configuration, data
 * directory, shards and services.
 */
@NullMarked
package io.cairn.node;

import org.jspecify.annotations.NullMarked;
