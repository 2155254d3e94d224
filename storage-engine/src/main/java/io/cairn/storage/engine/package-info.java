/**
 * Internal: the entry point, and the only package besides {@code io.cairn.storage} that other
 * modules use. {@link RocksDbStore} opens a store with the {@link StoreResources} of its node.
 * {@link StoreVerifier} checks a closed store, and {@link SalvageReader} reads a damaged one.
 */
@NullMarked
package io.cairn.storage.engine;

import org.jspecify.annotations.NullMarked;
