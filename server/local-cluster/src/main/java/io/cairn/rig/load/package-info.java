/**
 * Internal: load on any store, and its measurement. Uses only the JDK and HdrHistogram, because the
 * clients of other stores run it without Cairn's libraries.
 */
@NullMarked
package io.cairn.rig.load;

import org.jspecify.annotations.NullMarked;
