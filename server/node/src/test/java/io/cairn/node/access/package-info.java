@NullMarked
package io.cairn.node.access;

import org.jspecify.annotations.NullMarked;
