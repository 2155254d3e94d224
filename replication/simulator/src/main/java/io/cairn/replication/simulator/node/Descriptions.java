package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.simulator.check.Waiter;
import io.cairn.replication.simulator.world.Keys;
import java.util.Locale;
import java.util.stream.Collectors;

/** Describes inputs and effects in a transcript. Equal values get the same text in every run. */
final class Descriptions {

  private Descriptions() {}

  static String input(Input input) {
    return switch (input) {
      case Input.Recovered recovered -> "recovered " + operations(recovered.record());
      case Input.Propose propose ->
          propose.proposals().stream()
              .map(Descriptions::proposal)
              .collect(Collectors.joining(", ", "propose ", ""));
      case Input.Read read ->
          read.barriers().stream()
              .map(barrier -> barrier.kind() + " " + barrier.offset())
              .collect(Collectors.joining(", ", "read ", ""));
      case Input.MetadataChanged changed -> "metadata " + metadata(changed.metadata());
      case Input.Received received ->
          "from " + received.from() + ": " + message(received.message());
      case Input.KeysRead keys ->
          "read " + keys.operations().size() + " keys of " + keys.read().range();
      case Input.Inherited _ -> "inherits write ids and clock";
      case Input.LogRead read ->
          "log read for " + read.to() + " from " + read.fromOffset() + ": " + read.records();
      default -> input.toString();
    };
  }

  static String effect(Effect effect) {
    return switch (effect) {
      case Effect.Append append -> "append " + operations(append.record());
      case Effect.Apply apply -> "apply " + apply.record();
      case Effect.CompleteWrite complete ->
          proposal(complete.proposal()) + ": " + complete.result();
      case Effect.CompleteRead complete ->
          "read answered " + complete.barrier().kind() + " " + complete.barrier().offset();
      case Effect.FailRead fail -> "read failed " + fail.reason();
      case Effect.Send send -> "to " + send.to() + ": " + message(send.message());
      case Effect.SendToShard send ->
          "to shard " + send.shard() + " of " + send.to() + ": " + message(send.message());
      case Effect.ProposeIsr propose ->
          "propose ISR " + propose.change().isr() + " at " + propose.change().expectedVersion();
      case Effect.ReadLog read -> "read log for " + read.to() + " from " + read.fromOffset();
      default -> effect.toString();
    };
  }

  private static String message(PeerMessage message) {
    return message instanceof PeerMessage.Slice slice
        ? "slice " + slice.number() + " of shard " + slice.shard()
        : message.toString();
  }

  static String metadata(ClusterMetadata metadata) {
    StringBuilder text = new StringBuilder("v" + metadata.version());
    for (NodeMetadata node : metadata.nodes().values()) {
      text.append(", n").append(node.nodeId()).append(".").append(node.incarnation());
      text.append(node.alive() ? "" : " not alive");
    }
    for (ShardMetadata shard : metadata.shards().values()) {
      text.append("; shard ")
          .append(shard.shard())
          .append(" from '")
          .append(Keys.text(shard.start()))
          .append("'");
      text.append(shard.keys().splitAt() == null ? "" : " to be split");
      text.append(shard.keys().mergePlan() == null ? "" : " to be merged");
      text.append(" epoch ").append(shard.epoch()).append(" leader ").append(shard.leader());
      text.append(" of ").append(shard.replicas()).append(" isr ");
      text.append(shard.isr().stream().map(member -> member.nodeId()).toList());
      text.append(shard.pending() == null ? "" : " " + shard.pending());
      text.append(" version ").append(shard.version());
    }
    return text.toString();
  }

  private static String proposal(Proposal proposal) {
    return String.format(
        Locale.ROOT,
        "%s %d/%d %s seen %d%s",
        ((Waiter) proposal.context()).name(),
        proposal.clientId(),
        proposal.sequence(),
        proposal.consistency(),
        proposal.seenOffset(),
        proposal.firstAttempt() ? "" : " again");
  }

  private static String operations(LogRecord record) {
    StringBuilder text = new StringBuilder(record.toString());
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      text.append(", ").append(cursor.kind());
      text.append(' ').append(printable(Keys.keyOf(cursor)));
      text.append('=').append(printable(Keys.valueOf(cursor)));
    }
    return text.toString();
  }

  private static String printable(String text) {
    return text.replaceAll("\\P{Graph}", "?");
  }
}
