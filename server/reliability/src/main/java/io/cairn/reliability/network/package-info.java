/**
 * Internal: real nodes on hosts in network namespaces, whose progress is judged while a fault of
 * the network lasts. Begin with {@code NetworkRun} and {@code Cases}.
 */
@NullMarked
package io.cairn.reliability.network;

import org.jspecify.annotations.NullMarked;
