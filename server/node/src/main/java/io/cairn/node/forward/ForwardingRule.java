package io.cairn.node.forward;

import com.google.protobuf.ByteString;
import io.cairn.client.Relay;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WriteId;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Describes how one kind of request is forwarded to other nodes.
 *
 * @param isLocal true if this node can probably answer by itself
 * @param ids null if the request cannot have a write id
 */
public record ForwardingRule<Q, R>(
    Predicate<Q> isLocal, Sender<Q, R> sender, @Nullable Ids<Q> ids) {

  public interface Sender<Q, R> {
    CompletableFuture<R> send(Relay relay, Q request, long timeoutNanos);
  }

  /**
   * Reads and sets the id of a write.
   *
   * @param key the key whose shard decides the write
   * @param id returns the default instance if there is none
   */
  record Ids<Q>(
      Function<Q, ByteString> key, Function<Q, WriteId> id, BiFunction<Q, WriteId, Q> withId) {

    /** False for a request that changes nothing, and so needs no id. */
    boolean writes(Q request) {
      return !(request instanceof TxnRequest txn) || txn.getWritesCount() > 0;
    }
  }
}
