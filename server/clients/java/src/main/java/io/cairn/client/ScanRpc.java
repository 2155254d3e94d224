package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.v1.Consistency;
import io.cairn.v1.Entry;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.Seen;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Describes one of the node's scan methods, {@code Scan} or {@code Keys}, so that the same code can
 * read both. Each answers with a stream of messages, called <i>chunks</i>.
 *
 * @param <Q> request
 * @param <A> chunk
 * @param <T> item of a chunk
 * @param request converts the request for the remaining part of a scan to this method's type
 * @param header returns the header of a chunk, which only the first chunk of each shard has
 * @param read returns, from a chunk with a header, the key range that is read from that shard, and
 *     the log offset below which the scan sees all changes of those keys
 * @param items returns the items of a chunk, in order
 * @param rest returns the part of the range that this node does not have, which must be requested
 *     from another node; null for none
 * @param key returns the key of an item
 * @param ofPageOrNull turns an entry of a page into an item; null if only a stream will do
 */
record ScanRpc<Q, A, T>(
    MethodDescriptor<Q, A> method,
    Function<ScanRequest, Q> request,
    Function<A, ResponseHeader> header,
    Function<A, Seen> read,
    Function<A, List<T>> items,
    Function<A, @Nullable KeyRange> rest,
    Function<T, byte[]> key,
    @Nullable Function<Entry, T> ofPageOrNull) {

  boolean keysOnly() {
    return method.equals(KvGrpc.getKeysMethod());
  }

  /** Returns the same method, with another way to turn a chunk into items. */
  <U> ScanRpc<Q, A, U> withItems(Function<A, List<U>> newItems, Function<U, byte[]> newKey) {
    return new ScanRpc<>(method, request, header, read, newItems, rest, newKey, null);
  }

  /**
   * Returns this method for a node that forwards a client's scan. A SESSION scan must be at least
   * as new as what that client has seen, so its requests carry the client's log positions and
   * staleness limit instead of the forwarding node's own.
   */
  ScanRpc<Q, A, T> relayed(List<Seen> seen, int maxStalenessMillis) {
    Function<ScanRequest, ScanRequest> own =
        rest ->
            rest.getConsistency() == Consistency.CONSISTENCY_SESSION
                ? rest.toBuilder()
                    .clearSeen()
                    .addAllSeen(seen)
                    .setMaxStalenessMillis(maxStalenessMillis)
                    .build()
                : rest;
    return new ScanRpc<>(method, request.compose(own), header, read, items, rest, key, null);
  }

  static final ScanRpc<ScanRequest, ScanResponse, KeyValue> SCAN =
      new ScanRpc<>(
          KvGrpc.getScanMethod(),
          Function.identity(),
          ScanResponse::getHeader,
          ScanResponse::getRead,
          chunk -> chunk.getEntriesList().stream().map(Results::fromWire).toList(),
          chunk -> chunk.hasRest() ? KeyRange.fromWire(chunk.getRest()) : null,
          KeyValue::key,
          Results::fromWire);

  /**
   * Like {@link #SCAN}, but each item is the protobuf entry with its time of expiry, for the
   * modules of Cairn itself.
   */
  static final ScanRpc<ScanRequest, ScanResponse, ScanEntry> ENTRIES =
      SCAN.withItems(ScanEntry::allOf, ScanEntry::key);

  static final ScanRpc<KeysRequest, KeysResponse, byte[]> KEYS =
      new ScanRpc<>(
          KvGrpc.getKeysMethod(),
          rest ->
              KeysRequest.newBuilder()
                  .setRange(rest.getRange())
                  .setReverse(rest.getReverse())
                  .setLimit(rest.getLimit())
                  .setConsistency(rest.getConsistency())
                  .setAfter(rest.getAfter())
                  .addAllSeen(rest.getSeenList())
                  .setMaxStalenessMillis(rest.getMaxStalenessMillis())
                  .setMoment(rest.getMoment())
                  .setPartial(rest.getPartial())
                  .build(),
          KeysResponse::getHeader,
          KeysResponse::getRead,
          chunk -> chunk.getKeysList().stream().map(ByteString::toByteArray).toList(),
          chunk -> chunk.hasRest() ? KeyRange.fromWire(chunk.getRest()) : null,
          Function.identity(),
          entry -> entry.getKey().toByteArray());
}
