package io.cairn.client;

import io.cairn.client.internal.Rpc;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.Entry;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.ExistsResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Variants of the {@link Rpc} methods that return the API's result types instead of the node's
 * messages.
 */
final class Results {
  static final Rpc<GetRequest, GetResponse, @Nullable VersionedValue> GET =
      Rpc.GET.<@Nullable VersionedValue>returning(
          answer -> answer.hasValue() ? fromWire(answer.getValue()) : null);
  static final Rpc<ExistsRequest, ExistsResponse, Boolean> EXISTS =
      Rpc.EXISTS.returning(ExistsResponse::getExists);
  static final Rpc<PutRequest, PutResponse, Long> PUT = Rpc.PUT.returning(PutResponse::getVersion);
  static final Rpc<DeleteRequest, DeleteResponse, Long> DELETE =
      Rpc.DELETE.returning(DeleteResponse::getVersion);
  static final Rpc<PutRequest, PutResponse, Written> PUT_IF =
      Rpc.PUT.returning(
          answer -> written(answer.getNotMet(), answer.getVersion(), answer.getFound()));
  static final Rpc<DeleteRequest, DeleteResponse, Written> DELETE_IF =
      Rpc.DELETE.returning(
          answer -> written(answer.getNotMet(), answer.getVersion(), answer.getFound()));
  static final Rpc<IncrementRequest, IncrementResponse, Long> INCREMENT =
      Rpc.INCREMENT.returning(IncrementResponse::getValue);
  static final Rpc<IncrementRequest, IncrementResponse, IncrementResult> TRY_INCREMENT =
      Rpc.INCREMENT.returning(answer ->
          new IncrementResult(!answer.getNotMet(), answer.getValue(), answer.getTtlMillis()));
  static final Rpc<TxnRequest, TxnResponse, TxnResult> TXN = Rpc.TXN.returning(Results::fromWire);
  static final Rpc<TxnRequest, TxnResponse, TxnResult> TXN_READ =
      Rpc.TXN_READ.returning(Results::fromWire);

  private Results() {}

  private static Written written(boolean notMet, long version, Value found) {
    boolean hasFound = notMet && found.getVersion() != 0;
    return new Written(!notMet, version, hasFound ? fromWire(found) : null);
  }

  static VersionedValue fromWire(Value value) {
    return new VersionedValue(
        value.getData().toByteArray(),
        value.getVersion(),
        value.getModifiedMillis(),
        value.getTtlMillis());
  }

  static KeyValue fromWire(Entry entry) {
    return new KeyValue(entry.getKey().toByteArray(), fromWire(entry.getValue()));
  }

  private static TxnResult fromWire(TxnResponse answer) {
    return new TxnResult(
        !answer.getNotMet(),
        answer.getFailedCheck(),
        List.copyOf(answer.getVersionsList()),
        fromWire(answer.getFoundList()),
        fromWire(answer.getCheckedList()));
  }

  static List<@Nullable VersionedValue> fromWire(MultiGetResponse answer) {
    return fromWire(answer.getValuesList());
  }

  private static List<@Nullable VersionedValue> fromWire(List<OptionalValue> found) {
    List<@Nullable VersionedValue> values = new ArrayList<>(found.size());
    for (OptionalValue value : found) {
      values.add(value.hasValue() ? fromWire(value.getValue()) : null);
    }
    return Collections.unmodifiableList(values);
  }
}
