/**
 * Internal: lets the client start a node in its own process. The node implements this package, and
 * the client finds it with {@link java.util.ServiceLoader}.
 */
@NullMarked
package io.cairn.client.spi;

import org.jspecify.annotations.NullMarked;
