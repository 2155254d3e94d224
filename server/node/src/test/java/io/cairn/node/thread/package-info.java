@NullMarked
package io.cairn.node.thread;

import org.jspecify.annotations.NullMarked;
