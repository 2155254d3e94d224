package io.cairn.replication.simulator.node;

import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node's answer to a {@link Request}.
 *
 * @param result the result of a write, or why a request failed; null for a read or a command that
 *     succeeded
 * @param leader the leader that the node knows
 * @param source identifies disk and shard of the replica that has answered
 * @param seen how far the keys of the request were committed
 * @param values the keys that were read; null for an absent one
 * @param scanned the keys that a scan has covered, and the offset up to which it reflects the log
 * @param answer the evaluation of a command; null for other requests, and if there is a result
 */
public record Response(
    @Nullable WriteResult result,
    int node,
    int leader,
    int source,
    long epoch,
    Frontier seen,
    Map<String, @Nullable Versioned> values,
    Frontier scanned,
    Reply.@Nullable Answer answer) {

  /** The node takes no write of this size. Another one may. */
  public static final Response TOO_LARGE = notHere(NodeMetadata.NONE, NodeMetadata.NONE);

  static Response notHere(int node, int leader) {
    return new Response(
        new WriteResult.Refused(WriteResult.Refusal.NOT_LEADER),
        node,
        leader,
        0,
        0,
        Frontier.EMPTY,
        Map.of(),
        Frontier.EMPTY,
        null);
  }

  Response with(Reply.Answer judged) {
    return new Response(result, node, leader, source, epoch, seen, values, scanned, judged);
  }

  public boolean isTooLarge() {
    return node == NodeMetadata.NONE;
  }

  @Override
  public String toString() {
    String content =
        answer == null
            ? values.toString()
            : (answer.done() ? "done" : "not met")
                + (answer.repeated() ? " earlier " : " ")
                + answer.found();
    return (result == null ? content : result) + " from n" + node + " at " + seen;
  }
}
