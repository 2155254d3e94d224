/**
 * Internal: the cluster service: what a node reports to operators, and the changes that they ask
 * for.
 */
@NullMarked
package io.cairn.node.admin;

import org.jspecify.annotations.NullMarked;
