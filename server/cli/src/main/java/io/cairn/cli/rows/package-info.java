/** Internal: rows of keys and values in files: TSV, CSV, JSON, plain lines. */
@NullMarked
package io.cairn.cli.rows;

import org.jspecify.annotations.NullMarked;
