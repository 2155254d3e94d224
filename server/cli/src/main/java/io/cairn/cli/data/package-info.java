/**
 * Internal: the commands that read and write keys, from {@code cairn get} to {@code cairn import}.
 */
@NullMarked
package io.cairn.cli.data;

import org.jspecify.annotations.NullMarked;
