package io.cairn.node.access;

import com.google.protobuf.ByteString;
import io.cairn.v1.SampledCall;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.zip.CRC32C;

/**
 * A weighted random sample of a node's reads or of its writes, in bounded memory, for {@code cairn
 * top}. Thread-safe.
 *
 * <p>It keeps every call until it is full. Then it raises two thresholds, one for calls and one for
 * bytes, and keeps a call with the probability {@code max(1 / callsThreshold, bytes /
 * bytesThreshold)}. So a rare call with a large value is kept too. Dividing by that probability
 * gives an unbiased estimate for any group of calls (Horvitz-Thompson), and the groups can be
 * chosen afterwards. Under load nearly all calls are skipped, which takes no lock and no memory.
 */
final class Sample {
  /**
   * The minimum number of sampled calls behind each estimate of a total. A share of 5 % therefore
   * rests on 100 calls.
   */
  private static final int KEPT = 2_000;

  /** Thinning leaves at most about twice {@link #KEPT}: those for calls, and those for bytes. */
  static final int CAPACITY = 3 * KEPT;

  static final int KEY_BYTES = 256;

  /**
   * A call in the sample.
   *
   * @param draw the call's random number, from 0 to 1. The call stays in the sample while this
   *     number is below its probability.
   */
  private record Kept(SampledCall call, double draw) {}

  private final boolean isWrite;
  private final List<Kept> kept = new ArrayList<>(); // guarded by this
  private volatile double callsThreshold = 1; // written under the lock
  private volatile double bytesThreshold = 1; // written under the lock

  Sample(boolean isWrite) {
    this.isWrite = isWrite;
  }

  /**
   * @param calls 1, or 0 for further bytes of a call that has been offered
   */
  void offer(CallOrigin origin, ByteString key, int calls, long bytes) {
    double draw = ThreadLocalRandom.current().nextDouble();
    if (isChosen(draw, calls, (double) bytes)) {
      keep(new Kept(describe(origin, key).setCalls(calls).setBytes((double) bytes).build(), draw));
    }
  }

  private boolean isChosen(double draw, double calls, double bytes) {
    return draw * callsThreshold < calls || draw * bytesThreshold < bytes;
  }

  private boolean isChosen(Kept one) {
    return isChosen(one.draw, one.call.getCalls(), one.call.getBytes());
  }

  private SampledCall.Builder describe(CallOrigin origin, ByteString key) {
    SampledCall.Builder call = SampledCall.newBuilder().setWrite(isWrite);
    int end = Math.min(key.size(), KEY_BYTES);
    if (end < key.size()) {
      CRC32C crc = new CRC32C();
      crc.update(key.asReadOnlyByteBuffer());
      call.setCutKeyCrc((int) crc.getValue());
      while (end > KEY_BYTES - 3 && (key.byteAt(end) & 0xc0) == 0x80) {
        end--; // a cut inside a UTF-8 character would make the whole key look binary
      }
    }
    String user = origin.user().name();
    // A substring would keep the whole key in memory.
    return call.setKey(ByteString.copyFrom(key.substring(0, end).asReadOnlyByteBuffer()))
        .setUser(user.equals(User.ANYBODY.name()) ? "" : user)
        .setAddress(origin.address());
  }

  private synchronized void keep(Kept one) {
    if (isChosen(one)) { // the thresholds may have risen meanwhile
      kept.add(one);
    }
    while (kept.size() >= CAPACITY) {
      double calls = 0;
      double bytes = 0;
      for (Kept each : kept) {
        double weight = weight(each.call);
        calls += weight * each.call.getCalls();
        bytes += weight * each.call.getBytes();
      }
      callsThreshold = Math.max(callsThreshold, calls / KEPT);
      bytesThreshold = Math.max(bytesThreshold, bytes / KEPT);
      kept.removeIf(each -> !isChosen(each));
    }
  }

  /** Returns the number of calls for which a kept one stands. */
  private double weight(SampledCall call) {
    double chance = Math.max(call.getCalls() / callsThreshold, call.getBytes() / bytesThreshold);
    return 1 / Math.min(1, chance);
  }

  /** Returns the kept calls, each with the calls and bytes for which it stands. */
  synchronized List<SampledCall> estimates() {
    return kept.stream()
        .map(Kept::call)
        .map(call ->
            call.toBuilder()
                .setCalls(weight(call) * call.getCalls())
                .setBytes(weight(call) * call.getBytes())
                .build())
        .toList();
  }
}
