@NullMarked
package io.cairn.cli.node;

import org.jspecify.annotations.NullMarked;
