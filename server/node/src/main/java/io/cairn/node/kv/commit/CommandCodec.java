package io.cairn.node.kv.commit;

import static io.cairn.api.Positions.bytes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.FeedCursors;
import io.cairn.api.Positions;
import io.cairn.node.kv.write.KeySource;
import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Command.Check;
import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import io.cairn.v1.Condition;
import io.cairn.v1.KeyRange;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.TxnCheck;
import io.cairn.v1.TxnIncrement;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.Value;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts a {@link Command} and its {@link Reply} to and from protobuf messages, both for clients
 * and for the parts of a cross-shard transaction that nodes send to each other. Requests must have
 * been validated.
 */
final class CommandCodec {

  private CommandCodec() {}

  // Requests

  static WriteId writeId(io.cairn.v1.WriteId id) {
    boolean isFirst = id.getAttempt() == 0 || id.getAttempt() == 1;
    return new WriteId(id.getClientId(), id.getSequence(), id.getSeenOffset(), isFirst);
  }

  static Command command(TxnRequest request) {
    return new Command(
        request.getChecksList().stream()
            .map(check -> check(key(check.getKey()), check.getCondition()))
            .toList(),
        request.getGetsList().stream().map(CommandCodec::key).toList(),
        request.getWritesList().stream().map(CommandCodec::write).toList(),
        request.getUnchangedList().stream().map(FeedCursors::range).toList(),
        request.getUnchangedCount() == 0
            ? Frontier.EMPTY
            : Frontier.of(request.getReadList().stream().map(Positions::span).toList()));
  }

  static Check check(Key key, Condition condition) {
    return switch (condition.getIsCase()) {
      case VERSION -> Check.version(key, condition.getVersion());
      case ABSENT -> Check.absent(key);
      case PRESENT -> Check.present(key);
      case VALUE -> Check.value(key, key(condition.getValue()));
      case IS_NOT_SET -> throw new IllegalArgumentException("a condition that was not checked");
    };
  }

  private static Write write(TxnWrite write) {
    TxnPut put = write.getPut();
    TxnIncrement increment = write.getIncrement();
    return switch (write.getWriteCase()) {
      case PUT ->
          Write.put(
              key(put.getKey()),
              new KeySource(put.getValue()),
              put.getTtlMillis(),
              put.getKeepExpiry());
      case DELETE -> Write.delete(key(write.getDelete()));
      case INCREMENT ->
          Write.increment(key(increment.getKey()), increment.getDelta(), increment.getTtlMillis());
      case CLEAR -> Write.clear(FeedCursors.range(write.getClear()));
      case WRITE_NOT_SET -> throw new IllegalArgumentException("a write that was not checked");
    };
  }

  static Key key(ByteString key) {
    return Key.of(key.toByteArray());
  }

  /** Returns the request for one shard's part of a command. */
  static TxnRequest toWire(Command part) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    part.checks().forEach(check -> request.addChecks(toWire(check)));
    part.gets().forEach(key -> request.addGets(bytes(key)));
    part.writes().forEach(write -> request.addWrites(toWire(write)));
    part.scanned().forEach(range -> request.addUnchanged(toWire(range)));
    if (!part.scanned().isEmpty()) {
      part.read().spans().forEach(span -> request.addRead(Positions.toWire(span)));
    }
    return request.build();
  }

  private static TxnCheck.Builder toWire(Check check) {
    Condition.Builder condition = Condition.newBuilder();
    return TxnCheck.newBuilder()
        .setKey(bytes(check.key()))
        .setCondition(
            switch (check.is()) {
              case ABSENT -> condition.setAbsent(true);
              case PRESENT -> condition.setPresent(true);
              case VERSION -> condition.setVersion(check.version());
              case VALUE -> condition.setValue(bytes(check.value()));
              case SUM_WITHIN -> throw new IllegalArgumentException("a transaction has no bounds");
            });
  }

  private static TxnWrite.Builder toWire(Write write) {
    TxnWrite.Builder wire = TxnWrite.newBuilder();
    ByteString key = bytes(write.key());
    return switch (write.kind()) {
      case PUT -> {
        byte[] value = new byte[write.value().length()];
        write.value().copyTo(value, 0);
        yield wire.setPut(
            TxnPut.newBuilder()
                .setKey(key)
                .setValue(UnsafeByteOperations.unsafeWrap(value))
                .setTtlMillis(write.ttlMillis())
                .setKeepExpiry(write.keepsExpiry()));
      }
      case DELETE -> wire.setDelete(key);
      case INCREMENT ->
          wire.setIncrement(
              TxnIncrement.newBuilder()
                  .setKey(key)
                  .setDelta(write.delta())
                  .setTtlMillis(write.ttlMillis()));
      case CLEAR -> wire.setClear(toWire(write.keys()));
      case SET_EXPIRY, EXTEND_EXPIRY ->
          throw new IllegalArgumentException("a command of one key has no parts");
    };
  }

  private static KeyRange.Builder toWire(Range range) {
    return KeyRange.newBuilder().setStart(bytes(range.start())).setEnd(bytes(range.end()));
  }

  // Replies

  /**
   * Returns the response without the versions.
   *
   * @param maxBytes the values of the checked keys are left out if they make it larger than this
   */
  static TxnResponse.Builder toWire(Answer answer, ResponseHeader header, int maxBytes) {
    TxnResponse.Builder response =
        TxnResponse.newBuilder()
            .setHeader(header)
            .setNotMet(!answer.done())
            .setFailedCheck(answer.failedCheck());
    answer.found().forEach(value -> response.addFound(optional(value)));
    answer.seen().forEach(span -> response.addSeen(Positions.toWire(span)));
    if (!answer.done()) {
      answer.checked().forEach(value -> response.addChecked(optional(value)));
      if (response.build().getSerializedSize() > maxBytes) {
        response.clearChecked();
      }
    }
    return response;
  }

  private static OptionalValue optional(Reply.@Nullable Value value) {
    return value == null
        ? OptionalValue.getDefaultInstance()
        : OptionalValue.newBuilder().setValue(toWire(value)).build();
  }

  static Value toWire(Reply.Value value) {
    return Value.newBuilder()
        .setData(bytes(value.data()))
        .setVersion(value.version())
        .setModifiedMillis(value.modifiedMillis())
        .setTtlMillis(value.ttlMillis())
        .build();
  }

  /** Reads the answer to a request for one shard's part. */
  static Answer answer(TxnResponse response, Command part) {
    List<Reply.@Nullable Value> found = new ArrayList<>();
    for (OptionalValue each : response.getFoundList()) {
      Value value = each.getValue();
      found.add(
          each.hasValue()
              ? new Reply.Value(
                  key(value.getData()),
                  value.getVersion(),
                  value.getModifiedMillis(),
                  value.getTtlMillis())
              : null);
    }
    ResponseHeader header = response.getHeader();
    Bound bound = new Bound(header.getShard(), header.getEpoch(), header.getOffset());
    return new Answer(
        !response.getNotMet(),
        response.getFailedCheck(),
        false,
        found,
        List.of(),
        List.of(),
        response.getSeenCount() > 0
            ? response.getSeenList().stream().map(Positions::span).toList()
            : List.of(new Span(part.hull(), bound)));
  }

  static FailureStatus toWire(Problem problem) {
    return FailureStatus.ofRead(Failure.valueOf(problem.kind().name()), problem.message());
  }

  /** Reads why a shard has refused its part. */
  static Problem problem(FailureStatus status, int shard) {
    Failure failure = status.failure();
    for (Problem.Kind kind : Problem.Kind.values()) {
      if (kind.name().equals(failure.name())) {
        return new Problem(kind, status.message());
      }
    }
    return failure.code() == io.grpc.Status.Code.INVALID_ARGUMENT // that node has other limits
        ? new Problem(Problem.Kind.INVALID_TRANSACTION, status.message())
        : Problem.ofPart(shard, Refusal.NOT_SERVING);
  }
}
