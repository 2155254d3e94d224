@NullMarked
package io.cairn.backup;

import org.jspecify.annotations.NullMarked;
