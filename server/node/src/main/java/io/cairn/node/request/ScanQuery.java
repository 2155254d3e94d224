package io.cairn.node.request;

import com.google.protobuf.ByteString;
import io.cairn.v1.Consistency;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.Seen;
import java.util.List;

/**
 * The request of a scan, with or without values.
 *
 * @param after the scan continues after this key; empty to start at the beginning
 * @param limit unsigned; 0 for none
 * @param seen what the client has seen, for a session read
 * @param maxStalenessMillis how old the data of a session read may be; 0 for any age
 * @param partial true if the client asks other nodes for what this one does not have
 * @param shards see {@link ShardLists}
 * @param moment the open moment of which the scan reads a part; 0 for none
 */
public record ScanQuery(
    KeyRange range,
    boolean reverse,
    ByteString after,
    long limit,
    Consistency consistency,
    List<Seen> seen,
    int maxStalenessMillis,
    boolean partial,
    List<Integer> shards,
    long moment) {

  @SuppressWarnings("deprecation") // old programs still send the list of shards
  public static ScanQuery of(ScanRequest request) {
    return new ScanQuery(
        request.getRange(),
        request.getReverse(),
        request.getAfter(),
        request.getLimit(),
        request.getConsistency(),
        request.getSeenList(),
        request.getMaxStalenessMillis(),
        request.getPartial(),
        request.getShardsList(),
        request.getMoment());
  }

  @SuppressWarnings("deprecation") // old programs still send the list of shards
  public static ScanQuery of(KeysRequest request) {
    return new ScanQuery(
        request.getRange(),
        request.getReverse(),
        request.getAfter(),
        request.getLimit(),
        request.getConsistency(),
        request.getSeenList(),
        request.getMaxStalenessMillis(),
        request.getPartial(),
        request.getShardsList(),
        request.getMoment());
  }

  public boolean isOneMoment() {
    return consistency == Consistency.CONSISTENCY_ONE_MOMENT;
  }

  /** The limit as a number of entries. An unsigned limit too large for a long means no limit. */
  public long maxEntries() {
    return limit <= 0 ? Long.MAX_VALUE : limit;
  }
}
