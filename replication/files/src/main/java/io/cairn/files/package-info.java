/** Internal: the one place through which store, log, metadata and node change files. */
@NullMarked
package io.cairn.files;

import org.jspecify.annotations.NullMarked;
