@NullMarked
package io.cairn.cli.top;

import org.jspecify.annotations.NullMarked;
