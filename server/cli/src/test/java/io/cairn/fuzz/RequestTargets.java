package io.cairn.fuzz;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.cairn.api.FeedCursors;
import io.cairn.api.ItemCounter;
import io.cairn.node.TestNodes;
import io.cairn.node.request.RequestValidator;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WatchRequest;
import java.util.List;
import java.util.Map;

/** Fuzz targets for the parsers of client requests. */
final class RequestTargets {
  private static final RequestValidator CHECKS =
      new RequestValidator(TestNodes.load(Map.of()).limits());

  private RequestTargets() {}

  static List<FuzzTarget> all() {
    return List.of(
        Samples.target("cursor", FeedCursor.getDefaultInstance(), RequestTargets::readCursor),
        Samples.target("watch", WatchRequest.getDefaultInstance(), FeedCursors::watched),
        counting(PipelineRequest.getDefaultInstance()),
        counting(WatchRequest.getDefaultInstance()),
        Samples.target("txn", TxnRequest.getDefaultInstance(), txn -> CHECKS.txn(txn, 1_000)),
        Samples.target("backups", BackupsRequest.getDefaultInstance(), CHECKS::backups));
  }

  /** The parser makes no more objects than were counted, and each message is counted. */
  private static FuzzTarget counting(Message type) {
    ItemCounter.Schema schema = ItemCounter.Schema.of(type.getDescriptorForType());
    FuzzTarget.Parser parser =
        input -> {
          int counted = new ItemCounter().count(schema, input, input.length, Integer.MAX_VALUE);
          Message parsed = type.getParserForType().parseFrom(input);
          byte[] written =
              DiscardUnknownFieldsParser.wrap(type.getParserForType())
                  .parseFrom(input)
                  .toByteArray();
          if ((counted != ItemCounter.MALFORMED && counted < items(parsed))
              || new ItemCounter().count(schema, written, written.length, Integer.MAX_VALUE) < 0) {
            throw new AssertionError(counted + " items were counted in " + parsed);
          }
        };
    return FuzzTarget.of("items-" + type.getDescriptorForType().getName(), parser, Samples.of(type))
        .refusing(InvalidProtocolBufferException.class);
  }

  private static int items(Message message) {
    int items = message.getUnknownFields().asMap().size();
    for (Object field : message.getAllFields().values()) {
      for (Object part : field instanceof List<?> list ? list : List.of(field)) {
        items += part instanceof Message inner ? 1 + items(inner) : field instanceof List ? 1 : 0;
      }
    }
    return items;
  }

  private static void readCursor(FeedCursor wire) {
    FeedCursors.Saved saved = FeedCursors.readOrNull(wire.toByteString());
    if (saved != null) {
      saved.cursor().frontierOrNull(KeySelection.ALL);
      if (!saved.equals(
          FeedCursors.readOrNull(FeedCursors.write(saved.clusterId(), saved.cursor())))) {
        throw new AssertionError("a cursor changes when it is written and read");
      }
    }
  }
}
