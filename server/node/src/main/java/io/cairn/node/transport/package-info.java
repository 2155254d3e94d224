/**
 * Internal: the ways by which calls reach the services: the client port, and channels within the
 * process.
 */
@NullMarked
package io.cairn.node.transport;

import org.jspecify.annotations.NullMarked;
