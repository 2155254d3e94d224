@NullMarked
package io.cairn.node.forward;

import org.jspecify.annotations.NullMarked;
