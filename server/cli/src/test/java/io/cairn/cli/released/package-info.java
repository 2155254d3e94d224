/**
 * The guard of what the last release's user docs show. {@code .ci/record-interfaces} compiles
 * everything here but the tests against that release.
 */
@NullMarked
package io.cairn.cli.released;

import org.jspecify.annotations.NullMarked;
