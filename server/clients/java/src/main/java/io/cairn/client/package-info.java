/**
 * The Java client. Most programs use {@link io.cairn.client.DistributedKVStore}; {@link
 * io.cairn.client.CairnClient} takes keys and values as bytes.
 */
@NullMarked
package io.cairn.client;

import org.jspecify.annotations.NullMarked;
