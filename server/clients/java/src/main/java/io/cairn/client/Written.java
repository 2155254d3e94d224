package io.cairn.client;

import org.jspecify.annotations.Nullable;

/**
 * The result of a write with a {@link Condition}.
 *
 * @param done true if the condition held and the write is applied
 * @param version the key's new version; 0 if nothing was written
 * @param found the key's current value, if the condition did not hold; null if the write is done,
 *     or if the key did not exist
 */
public record Written(boolean done, long version, @Nullable VersionedValue found) {}
