package io.cairn.client;

import io.cairn.v1.WatchRequest;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys to watch, and where to begin. Start from {@link #all}, {@link #key}, {@link #prefix} or
 * {@link #in}, and add to it:
 *
 * <pre>{@code
 * WatchOptions.prefix("cart/").snapshotFirst()
 * WatchOptions.all().from(savedCursor)
 * }</pre>
 *
 * <p>Without {@link #snapshotFirst} and {@link #from}, a watch begins with what is committed after
 * it was opened.
 */
public final class WatchOptions {

  /** The parts of the request that stay the same when the watch continues at another node. */
  private final WatchRequest request;

  private final byte @Nullable [] cursor;

  /** True if the watch begins with a snapshot ({@link #snapshotFirst}). */
  private final boolean copies;

  private final @Nullable ConsistencyLevel level;
  private final byte @Nullable [] cursorKey;
  private final boolean hidesRenewals;

  private WatchOptions(
      WatchRequest request,
      byte @Nullable [] cursor,
      boolean copies,
      @Nullable ConsistencyLevel level,
      byte @Nullable [] cursorKey,
      boolean hidesRenewals) {
    if (hidesRenewals && (request.getKeysOnly() || request.getOnlyCount() > 0)) {
      throw new IllegalArgumentException(
          "withoutRenewals() needs all changes with their values: leave out only() and keysOnly()");
    }
    this.hidesRenewals = hidesRenewals;
    this.request = request;
    this.cursor = cursor;
    this.copies = copies;
    this.level = level;
    this.cursorKey = cursorKey;
  }

  /** Every key. */
  public static WatchOptions all() {
    return new WatchOptions(WatchRequest.getDefaultInstance(), null, false, null, null, false);
  }

  /** The options of a request that a node passes on. Its streams keep their usual heartbeat. */
  static WatchOptions of(WatchRequest request) {
    return new WatchOptions(
        request.toBuilder().clearFrom().clearHeartbeatMillis().build(),
        request.hasCursor() ? request.getCursor().toByteArray() : null,
        request.getSnapshot(),
        null,
        null,
        false);
  }

  private static KeyRange rangeOf(byte[] key) {
    return KeyRange.between(key, Arrays.copyOf(key, key.length + 1));
  }

  /** One key or several. */
  public static WatchOptions key(byte[]... keys) {
    return in(Arrays.stream(keys).map(WatchOptions::rangeOf).toArray(KeyRange[]::new));
  }

  /** One key or several. */
  public static WatchOptions key(String... keys) {
    return key(Arrays.stream(keys).map(key -> RowText.encode("key", key)).toArray(byte[][]::new));
  }

  /** All keys that start with these bytes. */
  public static WatchOptions prefix(byte[] prefix) {
    return in(KeyRange.prefix(prefix));
  }

  /** All keys that start with this text. */
  public static WatchOptions prefix(String prefix) {
    return prefix(RowText.encode("key", prefix));
  }

  /** The keys of one range or several. */
  public static WatchOptions in(KeyRange... ranges) {
    if (ranges.length == 0) {
      throw new IllegalArgumentException("nothing to watch: give a key or a range");
    }
    List<io.cairn.v1.KeyRange> wire = Arrays.stream(ranges).map(KeyRange::toWire).toList();
    return all().with(WatchRequest.newBuilder().addAllRanges(wire));
  }

  /**
   * Begins with a copy of all entries, as changes of type {@link Change.Type#ENTRY}, and continues
   * with the changes since. Nothing is missing in between.
   */
  public WatchOptions snapshotFirst() {
    return new WatchOptions(request, null, true, level, cursorKey, hidesRenewals);
  }

  /**
   * Resumes from the cursor of an earlier watch.
   *
   * @param newCursor the cursor of a {@link ChangeBatch}; this watch must have the same keys as
   *     that one, or a subset
   */
  public WatchOptions from(byte[] newCursor) {
    return new WatchOptions(request, newCursor.clone(), false, level, cursorKey, hidesRenewals);
  }

  /**
   * Makes the watch save its cursor in a key of the store, and the next watch with the same key
   * continues there, on whichever machine it runs. If the key does not exist, the watch begins as
   * the other options say.
   *
   * <p>The cursor moves on when the program has taken the changes: when the listener has returned,
   * or when the next batch is asked for. It is written once a second. So after a crash, the changes
   * of the last second come again. The cursor does not keep the log from being trimmed: a watch
   * that comes back too late fails with FEED_TRIMMED. Then delete the key, and begin again.
   *
   * @param newKey a key that has no other use; one program at a time should use it
   */
  public WatchOptions cursorIn(byte[] newKey) {
    return new WatchOptions(request, cursor, copies, level, newKey.clone(), hidesRenewals);
  }

  /** Makes the watch save its cursor in a key of the store. See {@link #cursorIn(byte[])}. */
  public WatchOptions cursorIn(String newKey) {
    return cursorIn(RowText.encode("key", newKey));
  }

  /** Reports only changes of these types. */
  public WatchOptions only(Change.Type... types) {
    return with(
        request.toBuilder()
            .clearOnly()
            .addAllOnly(Arrays.stream(types).map(Change.Type::toWire).toList()));
  }

  /**
   * Leaves out puts that only move the expiry time of a key, as {@link KeptKey} and {@link Lock}
   * make them. The watch knows the values that it has reported, so without {@link #snapshotFirst}
   * it reports the first renewal of each key. It keeps a hash for each key that expires.
   */
  public WatchOptions withoutRenewals() {
    return new WatchOptions(request, cursor, copies, level, cursorKey, true);
  }

  /** Reports no values. */
  public WatchOptions keysOnly() {
    return with(request.toBuilder().setKeysOnly(true));
  }

  /**
   * Limits the changes in a batch, even if that divides a transaction. So a reader can stop after
   * that many, with an exact cursor.
   */
  public WatchOptions maxBatch(int changes) {
    if (changes < 1) {
      throw new IllegalArgumentException("maxBatch must be 1 or more, not " + changes);
    }
    return with(request.toBuilder().setMaxChanges(changes));
  }

  /**
   * Chooses the nodes that serve the watch. STRONG begins at the leaders, where changes arrive
   * first. EVENTUAL uses any replicas, where changes arrive about 50 ms later. Both report only
   * what is committed.
   */
  public WatchOptions at(ConsistencyLevel newLevel) {
    return new WatchOptions(request, cursor, copies, newLevel, cursorKey, hidesRenewals);
  }

  private WatchOptions with(WatchRequest.Builder changed) {
    return new WatchOptions(changed.build(), cursor, copies, level, cursorKey, hidesRenewals);
  }

  WatchRequest request() {
    return request;
  }

  byte @Nullable [] cursorOrNull() {
    return cursor;
  }

  byte @Nullable [] cursorKeyOrNull() {
    return cursorKey;
  }

  boolean hidesRenewals() {
    return hidesRenewals;
  }

  boolean copies() {
    return copies;
  }

  @Nullable ConsistencyLevel levelOrNull() {
    return level;
  }

  /** Returns the ranges to watch. */
  List<KeyRange> ranges() {
    return request.getRangesCount() == 0
        ? List.of(KeyRange.all())
        : request.getRangesList().stream().map(KeyRange::fromWire).toList();
  }
}
