@NullMarked
package io.cairn.backup.files;

import org.jspecify.annotations.NullMarked;
