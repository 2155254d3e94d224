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
 * @param namesShards true if the request has a list of shards, which is refused
 * @param snapshotId the open snapshot read of which the scan reads a part; 0 for none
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
    boolean namesShards,
    long snapshotId) {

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
        request.getShardsCount() > 0,
        request.getMoment());
  }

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
        request.getShardsCount() > 0,
        request.getMoment());
  }

  public boolean isSnapshotRead() {
    return consistency == Consistency.CONSISTENCY_ONE_MOMENT;
  }

  /** The limit as a number of entries. An unsigned limit too large for a long means no limit. */
  public long maxEntries() {
    return limit <= 0 ? Long.MAX_VALUE : limit;
  }
}
