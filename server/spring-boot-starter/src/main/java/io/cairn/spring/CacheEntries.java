package io.cairn.spring;

import static io.cairn.client.Codec.TEXT;
import static io.cairn.client.ConsistencyLevel.STRONG;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.Condition;
import io.cairn.client.InvalidRequestException;
import io.cairn.client.KeyRange;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.VersionedValue;
import io.cairn.client.WriteOption;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the entries of one {@code CairnCache} in the store. No method blocks.
 *
 * <p>An entry contains only the codec's bytes. Its metadata is under a second key, the <i>note</i>,
 * which may contain the {@linkplain CacheKey#type type of the entry's key} or a <i>claim</i>. A
 * claim is a random token that a caller stores after a miss, before it <i>loads</i> (computes) the
 * value. Every write replaces or deletes the note, and a load stores its value only if its claim
 * still exists. So a load never undoes an eviction or a put of any process.
 */
final class CacheEntries {

  private static final String CLAIM = "loading ";

  /** Removes the claim of a process that died. A load that takes longer is not stored. */
  private static final WriteOption CLAIM_EXPIRY = WriteOption.expireAfter(Duration.ofHours(1));

  /** An entry and its note at one moment. */
  record Seen(CacheKey key, @Nullable VersionedValue entry, @Nullable VersionedValue note) {

    /** An entry without a note is for any type of key, because earlier releases wrote none. */
    byte @Nullable [] valueOrNull() {
      return entry != null && (note == null || note.text().equals(key.type()))
          ? entry.value()
          : null;
    }

    private @Nullable String claimOrNull() {
      return entry == null && note != null && note.text().startsWith(CLAIM) ? note.text() : null;
    }

    private Txn ifUnchanged() {
      return new Txn()
          .check(TEXT.encode(key.entry()), still(entry))
          .check(TEXT.encode(key.note()), still(note));
    }

    private static Condition still(@Nullable VersionedValue found) {
      return found == null ? Condition.absent() : Condition.version(found.version());
    }
  }

  private final AsyncCairnClient client;
  private final String prefix;
  private final WriteOption[] expiry;

  CacheEntries(AsyncCairnClient client, String prefix, Duration timeToLive) {
    this.client = client;
    this.prefix = prefix;
    expiry =
        timeToLive.isZero()
            ? new WriteOption[0]
            : new WriteOption[] {WriteOption.expireAfter(timeToLive)};
  }

  CompletableFuture<Seen> read(CacheKey key) {
    return send(new Txn().get(key.entry()).get(key.note()))
        .thenApply(result -> new Seen(key, result.found().get(0), result.found().get(1)));
  }

  /**
   * Like {@link #read}, but skips the note if it could only contain a claim, because a get costs
   * less than a transaction.
   */
  CompletableFuture<Seen> readValue(CacheKey key) {
    return key.type().isEmpty()
        ? BlockingCalls.inTurn(() -> client.get(TEXT.encode(key.entry()), STRONG))
            .thenApply(entry -> new Seen(key, entry, null))
        : read(key);
  }

  /** Returns the claim for a load after a miss. Loads share it until the key is written. */
  CompletableFuture<String> claim(Seen miss) {
    String existing = miss.claimOrNull();
    if (existing != null) {
      return completedFuture(existing);
    }
    CacheKey key = miss.key;
    String own = CLAIM + UUID.randomUUID();
    return send(miss.ifUnchanged().delete(key.entry()).put(key.note(), own, CLAIM_EXPIRY))
        .thenCompose(
            result -> result.done() ? completedFuture(own) : read(key).thenApply(Seen::claimOrNull))
        .thenApply(
            claim -> claim == null ? own : claim); // an unstored claim lets its load store nothing
  }

  CompletableFuture<Boolean> putIfClaimed(CacheKey key, String claim, byte[] value) {
    return put(new Txn().ifValue(key.note(), claim).ifAbsent(key.entry()), key, value);
  }

  CompletableFuture<Boolean> release(CacheKey key, String claim) {
    return send(new Txn().ifValue(key.note(), claim).delete(key.note())).thenApply(TxnResult::done);
  }

  CompletableFuture<Boolean> putIfUnchanged(Seen seen, byte[] value) {
    return put(seen.ifUnchanged(), seen.key, value);
  }

  CompletableFuture<Boolean> put(CacheKey key, byte[] value) {
    return put(new Txn(), key, value);
  }

  private CompletableFuture<Boolean> put(Txn txn, CacheKey key, byte[] value) {
    txn.put(TEXT.encode(key.entry()), value, expiry);
    return send(key.type().isEmpty()
            ? txn.delete(key.note())
            : txn.put(key.note(), key.type(), expiry))
        .thenApply(TxnResult::done);
  }

  CompletableFuture<Boolean> evict(CacheKey key) {
    return evict(new Txn(), key);
  }

  /** A key that is too large for the store has no entry to evict. */
  private CompletableFuture<Boolean> evict(Txn txn, CacheKey key) {
    return send(txn.delete(key.entry()).delete(key.note()))
        .thenApply(TxnResult::done)
        .exceptionallyCompose(failure ->
            BlockingCalls.causeOf(failure) instanceof InvalidRequestException
                ? completedFuture(false)
                : CompletableFuture.failedFuture(failure));
  }

  /** Returns true if there was an entry. A claim is deleted in any case. */
  CompletableFuture<Boolean> evictIfPresent(CacheKey key) {
    return evict(new Txn().ifPresent(key.entry()), key)
        .thenCompose(done -> done ? completedFuture(true) : evict(key).thenApply(any -> false));
  }

  CompletableFuture<?> clear() {
    return BlockingCalls.inTurn(() -> client.clear(KeyRange.prefix(TEXT.encode(prefix)), STRONG));
  }

  private CompletableFuture<TxnResult> send(Txn txn) {
    return BlockingCalls.inTurn(() -> client.txn(txn));
  }
}
