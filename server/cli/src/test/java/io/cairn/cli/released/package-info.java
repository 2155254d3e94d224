/**
 * The guard of the released interfaces. {@code .ci/record-interfaces} compiles everything here but
 * the tests against a release, so those classes use only what every release has.
 */
@NullMarked
package io.cairn.cli.released;

import org.jspecify.annotations.NullMarked;
