@NullMarked
package io.cairn.node.tls;

import org.jspecify.annotations.NullMarked;
