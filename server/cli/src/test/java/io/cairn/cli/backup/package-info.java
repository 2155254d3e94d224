@NullMarked
package io.cairn.cli.backup;

import org.jspecify.annotations.NullMarked;
