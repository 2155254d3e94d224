package io.cairn.reliability.load;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** The ways in which a write is sent. */
public final class Senders {
  private Senders() {}

  /** Sends writes with the client, which repeats them until they are answered. */
  static Ledger.Sender of(CairnClient client, ConsistencyLevel level) {
    return (key, value) ->
        value == null ? client.async().delete(key, level) : client.async().put(key, value, level);
  }

  /** Sends each write once and without a write id. */
  public static Ledger.Sender of(KvGrpc.KvFutureStub stub, Consistency level) {
    return (key, value) -> {
      ByteString name = ByteString.copyFrom(key);
      if (value == null) {
        return future(
                stub.delete(DeleteRequest.newBuilder().setKey(name).setConsistency(level).build()))
            .thenApply(DeleteResponse::getVersion);
      }
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(name)
              .setValue(ByteString.copyFrom(value))
              .setConsistency(level)
              .build();
      return future(stub.put(put)).thenApply(PutResponse::getVersion);
    };
  }

  public static <T> CompletableFuture<T> future(ListenableFuture<T> call) {
    CompletableFuture<T> future = new CompletableFuture<>();
    call.addListener(
        () -> {
          try {
            future.complete(Futures.getDone(call));
          } catch (ExecutionException failed) {
            future.completeExceptionally(Objects.requireNonNullElse(failed.getCause(), failed));
          }
        },
        Runnable::run);
    return future;
  }
}
