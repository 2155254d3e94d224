package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.List;

/** Steps a replica, and picks effects of one kind from what it has returned. */
final class Effects {
  private Effects() {}

  static List<Effect> step(Replica replica, Input input) {
    List<Effect> effects = new ArrayList<>();
    replica.step(input, effects::add);
    return effects;
  }

  static <T> List<T> only(Class<T> type, List<?> all) {
    return all.stream().filter(type::isInstance).map(type::cast).toList();
  }

  static List<LogRecord> appended(List<Effect> effects) {
    return only(Effect.Append.class, effects).stream().map(Effect.Append::record).toList();
  }

  static List<WriteResult> results(List<Effect> effects) {
    return only(Effect.CompleteWrite.class, effects).stream()
        .map(Effect.CompleteWrite::result)
        .toList();
  }

  static List<PeerMessage> messages(List<Effect> effects) {
    return only(Effect.Send.class, effects).stream().map(Effect.Send::message).toList();
  }
}
