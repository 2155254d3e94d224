/**
 * Internal, except for {@link io.cairn.node.config.ConfigException}: the node's settings: where
 * their values come from and which values are allowed.
 */
@NullMarked
package io.cairn.node.config;

import org.jspecify.annotations.NullMarked;
