/** Internal: defaults for Cairn's own tests. JUnit and jqwik find these classes as services. */
@NullMarked
package io.cairn.testdefaults;

import org.jspecify.annotations.NullMarked;
