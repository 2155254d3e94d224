/**
 * Internal: carries the client's requests to the right node and back. {@code Call} is one request
 * with its retries, {@code Route} chooses its node from the {@code ShardMap}, and {@code Node} has
 * the connection and its pipelined stream. This package speaks protobuf, and knows nothing of the
 * API in {@code io.cairn.client}.
 */
@NullMarked
package io.cairn.client.internal;

import org.jspecify.annotations.NullMarked;
