@NullMarked
package io.cairn.reliability;

import org.jspecify.annotations.NullMarked;
