/** Internal: users and their permissions, the check of every call, and the logs of who did what. */
@NullMarked
package io.cairn.node.access;

import org.jspecify.annotations.NullMarked;
