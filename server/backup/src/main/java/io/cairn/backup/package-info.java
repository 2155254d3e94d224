/** The engine of backup and restore. Internal. */
@NullMarked
package io.cairn.backup;

import org.jspecify.annotations.NullMarked;
