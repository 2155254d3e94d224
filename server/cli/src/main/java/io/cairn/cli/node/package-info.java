/**
 * Internal: {@code cairn start} and {@code cairn config}: a node in this process, and its settings.
 */
@NullMarked
package io.cairn.cli.node;

import org.jspecify.annotations.NullMarked;
