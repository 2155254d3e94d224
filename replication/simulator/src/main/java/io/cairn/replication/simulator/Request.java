package io.cairn.replication.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A message from a client to a node.
 *
 * @param number identifies the request in its answer and in the transcript
 * @param proposal the write; null for a read
 * @param terms what a write depends on; null for a blind write, and for a read
 * @param key the key to read; null for a write, and for a read of all keys
 * @param seen what the client has seen before, for a session read; null for any other request
 */
record Request(
    SimulatedClient client,
    long number,
    @Nullable Proposal proposal,
    @Nullable Terms terms,
    @Nullable String key,
    Consistency consistency,
    @Nullable Seen seen) {

  /**
   * The newest epoch and the largest high watermark that a client has heard of.
   *
   * @param maxStalenessMicros how old the data may be; 0 for any age
   */
  record Seen(long epoch, long offset, long maxStalenessMicros) {}

  /**
   * The conditions and operations of a transaction, or of a write with a condition.
   *
   * @param isTransaction false for a write with a condition on its key
   * @param expected the value that each of these keys must have; null for absent
   * @param reads further keys whose values the client wants
   * @param unchanged keys that must not have changed since a scan; null for none
   * @param scannedTo the offset up to which the scan's result reflects the log
   * @param operations what is written; empty for a transaction that only reads
   */
  record Terms(
      boolean isTransaction,
      SortedMap<String, @Nullable String> expected,
      Collection<String> reads,
      @Nullable KeySelection unchanged,
      long scannedTo,
      List<byte[]> operations) {

    /** Returns the keys whose values matter. */
    List<String> keys() {
      TreeSet<String> keys = new TreeSet<>(expected.keySet());
      keys.addAll(reads);
      return List.copyOf(keys);
    }

    /** True if the keys have the values that are expected. */
    boolean holdFor(Map<String, Versioned> values) {
      return expected.entrySet().stream()
          .allMatch(
              entry -> {
                Versioned value = values.get(entry.getKey());
                return Objects.equals(entry.getValue(), value == null ? null : value.value());
              });
    }

    @Override
    public String toString() {
      return expected
          + (reads.isEmpty() ? "" : " reads " + reads)
          + (unchanged == null ? "" : " unchanged since " + scannedTo)
          + (operations.size() == 1 ? "" : " " + operations.size() + " writes");
    }
  }

  static Key key(String key) {
    return Key.of(key.getBytes(UTF_8));
  }

  /**
   * The node's answer.
   *
   * @param result the result of a write, or why a read failed; null if a read succeeded
   * @param seenOffset the high watermark that the client sends with its later requests
   * @param leader the leader that the node knows
   * @param disk the number of the node's disk
   * @param epoch the epoch of the node's replica
   * @param values the values that a read found, or those that a write's conditions were checked
   *     against; null if there are none to report
   * @param scannedTo for a read of all keys, the offset up to which the result reflects the log
   */
  record Answer(
      long number,
      @Nullable WriteResult result,
      long seenOffset,
      int leader,
      int node,
      int disk,
      long epoch,
      @Nullable Map<String, Versioned> values,
      long scannedTo) {}
}
