package io.cairn.node.access;

import com.google.protobuf.ByteString;
import io.cairn.api.TxnKeys;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.Entry;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PutRequest;
import io.cairn.v1.SampledCall;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Samples the keys and callers of the calls that clients make at this node, while an operator runs
 * {@code cairn top}. Each operator has a {@link Recording} of their own. Thread-safe.
 */
public final class Sampler {
  /** Each recording takes up to about 5 MB. */
  private static final int MAX_RECORDINGS = 4;

  private volatile Recording[] recordings = {}; // written under the lock

  /** Returns null if too many recordings are under way. */
  public synchronized @Nullable Recording beginOrNull() {
    if (recordings.length >= MAX_RECORDINGS) {
      return null;
    }
    Recording recording = new Recording();
    recordings =
        Stream.concat(Stream.of(recordings), Stream.of(recording)).toArray(Recording[]::new);
    return recording;
  }

  /** Ends a recording, unless it has ended. */
  public synchronized void end(Recording recording) {
    recordings = Stream.of(recordings).filter(it -> it != recording).toArray(Recording[]::new);
  }

  boolean isOn() {
    return recordings.length > 0;
  }

  /** See {@link CallOrigin#count}. */
  void count(CallOrigin origin, Object request, @Nullable Object response) {
    for (Recording recording : recordings) {
      recording.count(origin, CallLog.unwrapped(request), response);
    }
  }

  /**
   * The samples for one operator. A call with many keys counts once for each of them. A scan or a
   * clear counts once, at the start of its range, and a scan's bytes go to the keys that it
   * returns.
   */
  public static final class Recording {
    private final Sample reads = new Sample(false);
    private final Sample writes = new Sample(true);

    private Recording() {}

    public List<SampledCall> estimates() {
      return Stream.concat(reads.estimates().stream(), writes.estimates().stream()).toList();
    }

    private void count(CallOrigin origin, Object request, @Nullable Object response) {
      switch (response) {
        case ScanResponse chunk -> countEntries(origin, chunk.getEntriesList());
        case KeysResponse chunk ->
            chunk.getKeysList().forEach(key -> reads.offer(origin, key, 0, key.size()));
        case null, default -> countRequest(origin, request, response);
      }
    }

    private void countRequest(CallOrigin origin, Object request, @Nullable Object response) {
      switch (request) {
        case GetRequest get -> {
          Object answer = response instanceof PipelineAnswer piped ? piped.getGet() : response;
          int bytes = answer instanceof GetResponse got ? got.getValue().getData().size() : 0;
          read(origin, get.getKey(), bytes);
        }
        case PutRequest put -> write(origin, put.getKey(), put.getValue().size());
        case ExistsRequest exists -> read(origin, exists.getKey(), 0);
        case DeleteRequest delete -> write(origin, delete.getKey(), 0);
        case IncrementRequest increment -> write(origin, increment.getKey(), 0);
        case SetExpiryRequest expiry -> write(origin, expiry.getKey(), 0);
        case ClearRequest clear -> write(origin, start(clear.getRange()), 0);
        case MultiGetRequest many -> {
          Object answer = response instanceof PipelineAnswer piped ? piped.getMultiGet() : response;
          read(
              origin,
              many.getKeysList(),
              answer instanceof MultiGetResponse got ? got.getValuesList() : List.of());
        }
        case TxnRequest txn -> {
          Object answer = response instanceof PipelineAnswer piped ? piped.getTxn() : response;
          countTxn(origin, txn, answer instanceof TxnResponse got ? got.getFoundList() : List.of());
        }
        case ScanRequest scan -> reads.offer(origin, start(scan.getRange()), 1, 0);
        case KeysRequest keys -> reads.offer(origin, start(keys.getRange()), 1, 0);
        case PageRequest page -> {
          Object answer = response instanceof PipelineAnswer piped ? piped.getPage() : response;
          reads.offer(origin, start(page.getRange()), 1, 0);
          countEntries(
              origin, answer instanceof PageResponse got ? got.getEntriesList() : List.of());
        }
        default -> {}
      }
    }

    private void countEntries(CallOrigin origin, List<Entry> entries) {
      for (Entry entry : entries) {
        long bytes = (long) entry.getKey().size() + entry.getValue().getData().size();
        reads.offer(origin, entry.getKey(), 0, bytes);
      }
    }

    private void countTxn(CallOrigin origin, TxnRequest txn, List<OptionalValue> found) {
      txn.getChecksList().forEach(check -> read(origin, check.getKey(), 0));
      read(origin, txn.getGetsList(), found);
      for (TxnWrite write : txn.getWritesList()) {
        write(origin, TxnKeys.of(write), write.getPut().getValue().size());
      }
    }

    private static ByteString start(KeyRange range) {
      return range.getPrefix().isEmpty() ? range.getStart() : range.getPrefix();
    }

    /**
     * @param values empty if the call has failed
     */
    private void read(CallOrigin origin, List<ByteString> keys, List<OptionalValue> values) {
      for (int i = 0; i < keys.size(); i++) {
        int bytes = i < values.size() ? values.get(i).getValue().getData().size() : 0;
        read(origin, keys.get(i), bytes);
      }
    }

    private void read(CallOrigin origin, ByteString key, long valueBytes) {
      reads.offer(origin, key, 1, key.size() + valueBytes);
    }

    private void write(CallOrigin origin, ByteString key, long valueBytes) {
      writes.offer(origin, key, 1, key.size() + valueBytes);
    }
  }
}
