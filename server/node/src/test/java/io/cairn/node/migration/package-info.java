@NullMarked
package io.cairn.node.migration;

import org.jspecify.annotations.NullMarked;
