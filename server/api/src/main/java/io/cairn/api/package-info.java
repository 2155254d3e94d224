/**
 * Internal, except for {@link io.cairn.api.Failure}: definitions that client and node share besides
 * the protos.
 */
@NullMarked
package io.cairn.api;

import org.jspecify.annotations.NullMarked;
