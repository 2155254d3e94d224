@NullMarked
package io.cairn.cli.ui;

import org.jspecify.annotations.NullMarked;
