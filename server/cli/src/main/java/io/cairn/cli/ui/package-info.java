/** Internal: {@code cairn ui}: a page that shows a cluster in a browser. */
@NullMarked
package io.cairn.cli.ui;

import org.jspecify.annotations.NullMarked;
