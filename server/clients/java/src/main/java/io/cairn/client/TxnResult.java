package io.cairn.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link Txn}.
 *
 * @param done true if all checks held and the writes are applied
 * @param failedCheck the number of the first check that did not hold, from 1 in the order in which
 *     they were added; 0 if all held, or if an earlier attempt of the same call had already been
 *     decided and the number is no longer known
 * @param versions the version of each write, in their order; empty if nothing was written. A clear
 *     has the version with which it deleted the first key of its range. In rare cases a version is
 *     {@link #UNKNOWN_VERSION}.
 * @param found what each {@link Txn#get} found, in their order, with null for keys that did not
 *     exist
 * @param checked if a check did not hold: the value of each check's key, with null for those that
 *     did not exist. Empty if that is not known, or too large for an answer.
 */
public record TxnResult(
    boolean done,
    int failedCheck,
    List<Long> versions,
    List<@Nullable VersionedValue> found,
    List<@Nullable VersionedValue> checked) {

  /**
   * Stands for the version of a write that is applied, but whose version the node could not learn.
   * The key's shard had no leader just then, or the request was repeated after the log had dropped
   * the first attempt. No key has this version: read the key.
   */
  public static final long UNKNOWN_VERSION = 0;
}
