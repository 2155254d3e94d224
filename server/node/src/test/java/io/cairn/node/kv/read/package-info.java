@NullMarked
package io.cairn.node.kv.read;

import org.jspecify.annotations.NullMarked;
