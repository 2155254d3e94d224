package io.cairn.spring;

import static io.cairn.client.ConsistencyLevel.STRONG;
import static io.cairn.client.TxnResult.UNKNOWN_VERSION;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.Codec;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.client.Transaction;
import io.cairn.client.Txn;
import io.cairn.client.VersionedValue;
import io.cairn.client.WriteOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The keys of sessions. Ids are secrets, so keys have their SHA-256, which is called a name here.
 *
 * <ul>
 *   <li>{@code PREFIX NAME} is a session.
 *   <li>{@code PREFIX NAME/ended} is the tombstone of an id that has no session. Its value is
 *       empty, or the name of the same session under another id, which a deletion follows.
 *   <li>{@code PREFIX users/HASH/NAME} is the index entry of a session that has a user.
 * </ul>
 *
 * <p>A session that was once stored is written again only while its key exists. One that never was
 * is written only while it has no tombstone. So no write brings back a session that has ended.
 */
final class SessionRecords {

  /** How long a logout outlasts a request whose session has an id that was never saved. */
  private static final WriteOption TOMBSTONE_TTL = WriteOption.expireAfter(Duration.ofHours(1));

  private static final byte[] EMPTY = {};

  /** A session as it was read or written, whose version may be unknown. */
  record Versioned(StoredSession session, long version) {}

  /** A put, or a delete if it has no value. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Write(byte[] key, byte @Nullable [] value, WriteOption... options) {

    void addTo(Txn txn) {
      Txn _ = value == null ? txn.delete(key) : txn.put(key, value, options);
    }

    void addTo(Transaction tx) {
      if (value == null) {
        tx.delete(key);
      } else {
        tx.put(key, value, options);
      }
    }
  }

  private final CairnClient client;
  private final String prefix;

  SessionRecords(CairnClient client, String prefix) {
    this.client = client;
    this.prefix = prefix;
  }

  @Nullable Versioned findOrNull(String id) {
    return liveOrNull(client.get(key(hash(id)), STRONG));
  }

  List<Versioned> findOfUser(String user) {
    byte[] index = indexKey(user, "");
    List<byte[]> keys = new ArrayList<>();
    try (CloseableIterator<byte[]> entries =
        client.keys(ScanOptions.in(KeyRange.prefix(index)).at(STRONG))) {
      entries.forEachRemaining(entry ->
          keys.add(key(new String(entry, index.length, entry.length - index.length, UTF_8))));
    }
    // One at a time, because together the sessions may be too large for a response.
    return keys.stream()
        .map(key -> liveOrNull(client.get(key, STRONG)))
        .filter(found -> found != null && user.equals(found.session().user()))
        .toList();
  }

  private static @Nullable Versioned liveOrNull(@Nullable VersionedValue value) {
    if (value == null) {
      return null;
    }
    StoredSession session = StoredSession.decode(value.value());
    return session.isExpired() ? null : new Versioned(session, value.version());
  }

  /** Stores a session that was created with {@code firstId}. Returns null if that has ended. */
  @Nullable Versioned createOrNull(String firstId, StoredSession session) {
    Txn txn = new Txn().ifAbsent(tombstoneKey(hash(firstId)));
    return commitOrNull(txn, firstId, null, session);
  }

  /** Applies a change to the latest state of a session. Returns null if the session has ended. */
  @Nullable Versioned updateOrNull(Versioned seen, UnaryOperator<StoredSession> change) {
    String id = seen.session().id();
    byte[] key = key(hash(id));
    if (seen.version() != UNKNOWN_VERSION && !seen.session().isExpired()) {
      Txn txn = new Txn().ifVersion(key, seen.version());
      Versioned written = commitOrNull(txn, id, seen.session(), change.apply(seen.session()));
      if (written != null) {
        return written;
      }
    }
    return client.<@Nullable Versioned>transact(tx -> {
      byte[] value = tx.get(key);
      StoredSession before = value == null ? null : StoredSession.decode(value);
      if (before == null || before.isExpired()) {
        return null;
      }
      StoredSession after = change.apply(before);
      // A later request has often recorded a later access, and then this one has nothing to add.
      if (!after.equals(before)) {
        replace(id, before, after, write -> write.addTo(tx));
      }
      return new Versioned(after, UNKNOWN_VERSION);
    });
  }

  private @Nullable Versioned commitOrNull(
      Txn txn, String oldId, @Nullable StoredSession before, StoredSession after) {
    replace(oldId, before, after, write -> write.addTo(txn));
    List<Long> versions = client.txn(txn).versions();
    return versions.isEmpty() ? null : new Versioned(after, versions.getFirst());
  }

  /** The first write is that of the session. */
  private void replace(
      String oldId, @Nullable StoredSession before, StoredSession after, Consumer<Write> writes) {
    String name = hash(after.id());
    writes.accept(new Write(key(name), after.encode(), until(after.expiryOrNull())));
    boolean keepsId = oldId.equals(after.id());
    if (!keepsId) {
      writes.accept(new Write(key(hash(oldId)), null));
      writes.accept(new Write(tombstoneKey(hash(oldId)), name.getBytes(UTF_8), TOMBSTONE_TTL));
      writes.accept(new Write(tombstoneKey(name), null));
    }
    boolean keepsEntry = keepsId && before != null && Objects.equals(before.user(), after.user());
    if (!keepsEntry && before != null && before.user() != null) {
      writes.accept(new Write(indexKey(before.user(), hash(oldId)), null));
    }
    Instant indexExpiry = after.indexExpiryOrNull();
    boolean keepsExpiry = before != null && Objects.equals(before.indexExpiryOrNull(), indexExpiry);
    if (after.user() != null && !(keepsEntry && keepsExpiry)) {
      writes.accept(new Write(indexKey(after.user(), name), EMPTY, until(indexExpiry)));
    }
  }

  private static WriteOption[] until(@Nullable Instant expiry) {
    if (expiry == null) {
      return new WriteOption[0];
    }
    long leftMillis = expiry.toEpochMilli() - System.currentTimeMillis();
    return new WriteOption[] {WriteOption.expireAfter(Duration.ofMillis(Math.max(1, leftMillis)))};
  }

  /** Makes a deletion of a new id, which is not saved yet, reach the session. */
  void link(String newId, String savedId) {
    client.put(tombstoneKey(hash(newId)), hash(savedId).getBytes(UTF_8), TOMBSTONE_TTL, STRONG);
  }

  /** Deletes the session of an id, even if a concurrent request has changed that id. */
  void delete(String id) {
    client.transact(tx -> {
      // Each step empties a tombstone, so the loop ends.
      for (String name = hash(id); !name.isEmpty(); ) {
        byte[] value = tx.get(key(name));
        byte[] next = value == null ? tx.get(tombstoneKey(name)) : null;
        String user = value == null ? null : StoredSession.decode(value).user();
        if (user != null) {
          tx.delete(indexKey(user, name));
        }
        tx.delete(key(name));
        tx.put(tombstoneKey(name), EMPTY, TOMBSTONE_TTL);
        name = next == null ? "" : new String(next, UTF_8);
      }
      return true;
    });
  }

  private byte[] key(String name) {
    return Codec.TEXT.encode(prefix + name);
  }

  private byte[] tombstoneKey(String name) {
    return key(name + "/ended");
  }

  private byte[] indexKey(String user, String name) {
    return key("users/" + hash(user) + "/" + name);
  }

  private static String hash(String text) {
    return Hashing.sha256().hashString(text, UTF_8).toString();
  }
}
