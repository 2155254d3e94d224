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
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC method of the node that answers with a stream of chunks.
 *
 * @param <Q> request
 * @param <A> chunk
 * @param <T> item of a chunk
 * @param header reads the header of a chunk, which only the first chunk of each shard has
 * @param readOffset reads the offset below which the scan sees all changes of that shard
 * @param read reads the keys that the scan gets from that shard; older nodes do not name them
 * @param items reads the items of a chunk, in order
 * @param rest reads the range to request from another node; null for none
 * @param key reads the key of an item
 */
record ScanRpc<Q, A, T>(
    MethodDescriptor<Q, A> method,
    Function<Rest, Q> request,
    Function<A, ResponseHeader> header,
    ToLongFunction<A> readOffset,
    Function<A, Seen> read,
    Function<A, List<T>> items,
    Function<A, @Nullable KeyRange> rest,
    Function<T, byte[]> key) {

  /**
   * The remaining part of a scan.
   *
   * @param after the last key that was read; empty at the start
   * @param limit 0 for all
   * @param seen how far the client has seen the keys, for a SESSION read
   * @param maxStalenessMillis for a session read; 0 for data of any age
   * @param moment the open moment of which the range is a part; 0 for none
   */
  record Rest(
      KeyRange range,
      boolean reverse,
      Consistency consistency,
      ByteString after,
      long limit,
      List<Seen> seen,
      int maxStalenessMillis,
      long moment) {}

  boolean keysOnly() {
    return method.equals(KvGrpc.getKeysMethod());
  }

  /** Returns this method with other items, and with the session of another client. */
  <U> ScanRpc<Q, A, U> relayed(
      List<Seen> seen,
      int maxStalenessMillis,
      Function<A, List<U>> newItems,
      Function<U, byte[]> newKey) {
    Function<Rest, Rest> own =
        it ->
            new Rest(
                it.range,
                it.reverse,
                it.consistency,
                it.after,
                it.limit,
                it.consistency == Consistency.CONSISTENCY_SESSION ? seen : List.of(),
                it.consistency == Consistency.CONSISTENCY_SESSION ? maxStalenessMillis : 0,
                it.moment);
    return new ScanRpc<>(
        method, request.compose(own), header, readOffset, read, newItems, rest, newKey);
  }

  static final ScanRpc<ScanRequest, ScanResponse, KeyValue> SCAN =
      new ScanRpc<>(
          KvGrpc.getScanMethod(),
          rest ->
              ScanRequest.newBuilder()
                  .setRange(rest.range.toWire())
                  .setReverse(rest.reverse)
                  .setLimit(rest.limit)
                  .setConsistency(rest.consistency)
                  .setAfter(rest.after)
                  .addAllSeen(rest.seen)
                  .setMaxStalenessMillis(rest.maxStalenessMillis)
                  .setMoment(rest.moment)
                  .setPartial(true)
                  .build(),
          ScanResponse::getHeader,
          ScanResponse::getReadOffset,
          ScanResponse::getRead,
          chunk -> {
            List<KeyValue> items = new ArrayList<>(chunk.getEntriesCount());
            for (Entry entry : chunk.getEntriesList()) {
              items.add(
                  new KeyValue(entry.getKey().toByteArray(), Results.fromWire(entry.getValue())));
            }
            return items;
          },
          chunk -> chunk.hasRest() ? KeyRange.fromWire(chunk.getRest()) : null,
          KeyValue::key);

  static final ScanRpc<KeysRequest, KeysResponse, byte[]> KEYS =
      new ScanRpc<>(
          KvGrpc.getKeysMethod(),
          rest ->
              KeysRequest.newBuilder()
                  .setRange(rest.range.toWire())
                  .setReverse(rest.reverse)
                  .setLimit(rest.limit)
                  .setConsistency(rest.consistency)
                  .setAfter(rest.after)
                  .addAllSeen(rest.seen)
                  .setMaxStalenessMillis(rest.maxStalenessMillis)
                  .setMoment(rest.moment)
                  .setPartial(true)
                  .build(),
          KeysResponse::getHeader,
          chunk -> 0,
          KeysResponse::getRead,
          chunk -> chunk.getKeysList().stream().map(ByteString::toByteArray).toList(),
          chunk -> chunk.hasRest() ? KeyRange.fromWire(chunk.getRest()) : null,
          Function.identity());
}
