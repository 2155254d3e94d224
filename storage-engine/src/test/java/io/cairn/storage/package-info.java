/** What the tests of all packages of the storage engine share. */
@NullMarked
package io.cairn.storage;

import org.jspecify.annotations.NullMarked;
