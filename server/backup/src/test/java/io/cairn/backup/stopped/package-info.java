@NullMarked
package io.cairn.backup.stopped;

import org.jspecify.annotations.NullMarked;
