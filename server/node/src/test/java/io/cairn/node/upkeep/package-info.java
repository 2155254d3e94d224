@NullMarked
package io.cairn.node.upkeep;

import org.jspecify.annotations.NullMarked;
