/**
 * Internal: the key-value service: the table of its calls. The packages below do what each of them
 * asks.
 */
@NullMarked
package io.cairn.node.kv;

import org.jspecify.annotations.NullMarked;
