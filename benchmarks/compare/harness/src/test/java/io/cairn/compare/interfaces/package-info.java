@NullMarked
package io.cairn.compare.interfaces;

import org.jspecify.annotations.NullMarked;
