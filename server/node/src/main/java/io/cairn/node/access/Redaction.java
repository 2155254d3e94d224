package io.cairn.node.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsResponse;
import io.cairn.v1.Change;
import io.cairn.v1.ChangeType;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.KeyRange;
import io.cairn.v1.ReadableKeys;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.UnfinishedRestore;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Removes the keys that a user may not read from the responses that could reveal them: shard
 * boundaries, the ends of range deletes, and the ranges of restores. All other responses only have
 * keys within their request, which {@link KeyPermissions} has checked.
 */
final class Redaction {
  private static final String HIDDEN = "(hidden)";
  private static final ByteString HIDDEN_KEY = ByteString.copyFromUtf8(HIDDEN);
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /** A key in the options of a restore, which may have been truncated within it. */
  private static final Pattern QUOTED_KEY = Pattern.compile("'[^']*'?");

  private Redaction() {}

  /** Returns the message as the user may know it. */
  @SuppressWarnings("unchecked") // each case returns its own type
  static <M> M of(M message, User user) {
    KeySet readable = user.read();
    if (readable.isAll()) {
      return message;
    }
    return (M)
        switch (message) {
          case DescribeResponse cluster -> cluster(cluster, readable);
          case WatchResponse changes -> changes(changes, readable);
          // A node compares a cursor's keys with shard boundaries, so forged cursors could reveal
          // those boundaries.
          case WatchRequest watch when watch.hasCursor() ->
              watch.toBuilder().setCursor(cursor(watch.getCursor(), readable)).build();
          case StatusResponse status when status.hasBackups() ->
              status.toBuilder().setBackups(notes(status.getBackups(), readable)).build();
          case BackupsResponse notes ->
              notes.toBuilder().setStatus(notes(notes.getStatus(), readable)).build();
          default -> message;
        };
  }

  /**
   * Replaces each unreadable shard boundary by a placeholder in the same <i>gap</i>: the range of
   * unreadable keys around it. The shards keep their order and each readable key keeps its shard,
   * so clients route as before.
   *
   * <p>For example, a user may read only the prefix {@code m/}, and shards start at {@code c} and
   * {@code f}. Both starts lie in the gap before {@code m/}, and become keys in that gap that end
   * with {@code (hidden 0001)} and {@code (hidden)}. The user's keys still fall into the shard that
   * started at {@code f}.
   */
  private static DescribeResponse cluster(DescribeResponse cluster, KeySet readable) {
    DescribeResponse.Builder shown =
        cluster.toBuilder().setReadable(ReadableKeys.newBuilder().addAllRanges(readable.ranges()));
    List<ShardDescription.Builder> inKeyOrder =
        shown.getShardsBuilderList().stream()
            .sorted(
                Comparator.comparing(
                    ShardDescription.Builder::getStart,
                    ByteString.unsignedLexicographicalComparator()))
            .toList();
    for (int i = 0; i < inKeyOrder.size(); i++) {
      ShardDescription.Builder shard = inKeyOrder.get(i);
      ByteString start = shard.getStart();
      if (!start.isEmpty() && !readable.has(start)) {
        ByteString end =
            i + 1 < inKeyOrder.size() ? inKeyOrder.get(i + 1).getStart() : ByteString.EMPTY;
        // Clients carry offsets from one map to the next by the start of each shard, so a shard
        // that has readable keys must always get the same placeholder. Its name therefore has no
        // number. It is the last shard that starts in its gap, and its name sorts after the
        // numbered ones.
        String name =
            readable.overlaps(start, end) ? HIDDEN : String.format(Locale.ROOT, "(hidden %04d)", i);
        shard.setStart(placeholder(start, name, readable));
      }
      if (!shard.getSplitAt().isEmpty() && !readable.has(shard.getSplitAt())) {
        shard.setSplitAt(placeholder(shard.getSplitAt(), HIDDEN, readable));
      }
    }
    return shown.build();
  }

  /**
   * Returns a key that ends with the name, and lies in the same gap as the unreadable key. It
   * begins with the gap's start. While the gap's end begins with the same bytes, appending the name
   * could lead beyond that end, so zero bytes are appended first.
   */
  private static ByteString placeholder(ByteString key, String name, KeySet readable) {
    KeyRange gap = readable.gapAround(key);
    ByteString prefix = gap.getStart();
    while (!gap.getEnd().isEmpty() && gap.getEnd().startsWith(prefix)) {
      if (prefix.equals(gap.getEnd())) {
        // The gap has no room for a name. All its keys are leading parts of a prefix that the user
        // may read, so the real key may be shown.
        return key;
      }
      prefix = prefix.concat(ZERO);
    }
    return prefix.concat(ByteString.copyFromUtf8(name));
  }

  private static WatchResponse changes(WatchResponse changes, KeySet readable) {
    WatchResponse.Builder shown =
        changes.toBuilder().setCursor(cursor(changes.getCursor(), readable));
    for (int i = 0; i < changes.getChangesCount(); i++) {
      Change change = changes.getChanges(i);
      if (change.getType() == ChangeType.CHANGE_TYPE_RANGE_DELETE) {
        KeyRange range = readable.clip(change.getKey(), change.getEnd());
        shown.setChanges(i, change.toBuilder().setKey(range.getStart()).setEnd(range.getEnd()));
      }
    }
    return shown.build();
  }

  /**
   * Narrows the key range of each position in a watch cursor to readable keys. That changes nothing
   * for a feed of such keys: each position that a node sends covers a watched key, and a node
   * ignores the other positions.
   */
  private static ByteString cursor(ByteString bytes, KeySet readable) {
    FeedCursor.Builder cursor;
    try {
      cursor = FeedCursor.parseFrom(bytes).toBuilder();
    } catch (InvalidProtocolBufferException damaged) {
      return bytes; // the feed refuses it
    }
    for (FeedPlace.Builder place : cursor.getPlacesBuilderList()) {
      if (place.hasStart() && readable.overlaps(place.getStart(), place.getEnd())) {
        KeyRange keys = readable.clip(place.getStart(), place.getEnd());
        place.setStart(keys.getStart()).setEnd(keys.getEnd());
      }
    }
    return cursor.build().toByteString();
  }

  /**
   * Hides the unreadable keys of the unfinished restores, in their ranges and in their command-line
   * options. A restore that is not wholly readable also loses its lease number.
   */
  private static BackupStatus notes(BackupStatus notes, KeySet readable) {
    BackupStatus.Builder shown = notes.toBuilder();
    for (UnfinishedRestore.Builder restore : shown.getUnfinishedRestoresBuilderList()) {
      KeyRange keys = restore.getKeys();
      boolean isReadable = readable.has(keys);
      if (!isReadable) {
        restore
            .clearLease()
            .setKeys(
                readable.overlaps(keys.getStart(), keys.getEnd())
                    ? readable.clip(keys.getStart(), keys.getEnd())
                    : KeyRange.newBuilder().setStart(HIDDEN_KEY).setEnd(HIDDEN_KEY).build());
      }
      // With --into, the keys come from another prefix, which the user may be unable to read.
      if (!isReadable || restore.getOptions().contains("--into ")) {
        restore.setOptions(QUOTED_KEY.matcher(restore.getOptions()).replaceAll(HIDDEN));
      }
    }
    return shown.build();
  }
}
