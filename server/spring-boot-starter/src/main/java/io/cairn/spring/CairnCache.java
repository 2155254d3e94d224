package io.cairn.spring;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.InvalidRequestException;
import io.cairn.spring.CacheEntries.Seen;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/**
 * A Spring {@link Cache} whose entries are stored in Cairn, made by the {@link CairnCacheManager}.
 * If the store does not answer, a read reports a miss.
 *
 * <p>After a miss, the caller <i>loads</i> (computes) the value. It first stores a <i>claim</i> on
 * the entry ({@link CacheEntries}), so that its result cannot overwrite a put or an eviction that
 * happens meanwhile.
 *
 * <p>Writes wait for the store, except on event loops. Reads of this process see its earlier writes
 * in either case ({@link PendingWrites}). Codecs, loaders and the callbacks of {@link #retrieve}
 * may block, so they leave the client's event loop first.
 */
final class CairnCache implements Cache {

  /**
   * Identifies a load after a miss. Callers with equal tickets share one load.
   *
   * @param claim null if none could be stored; then the loaded value is not stored either
   * @param writes without a claim, the number of this cache's writes so far. It keeps a caller from
   *     sharing a load that began before its own writes.
   */
  record Ticket(CacheKey key, @Nullable String claim, long writes) {}

  /**
   * The answer to a read that a load may follow.
   *
   * @param ticket for that load; null for a hit, and if the value cannot be stored
   */
  record Lookup(@Nullable ValueWrapper hit, @Nullable Ticket ticket) {}

  /** A blocking load. Its result is null if it has failed. */
  private record Load(Thread thread, CompletableFuture<@Nullable ValueWrapper> result) {}

  private final String name;
  private final CairnClient client;
  private final Duration deadline;
  private final CacheContent content;
  private final CacheEntries entries;
  private final PendingWrites pending;

  /** Counts this process's writes to the cache; see {@link Ticket}. */
  private final AtomicLong writes = new AtomicLong();

  private final Map<Ticket, Load> loads = new ConcurrentHashMap<>();
  private final Map<Ticket, CompletableFuture<?>> asyncLoads = new ConcurrentHashMap<>();

  /** True if the last read got no answer. Then the put after a miss does not wait again. */
  private volatile boolean isStoreUnreachable;

  CairnCache(
      String name,
      CairnClient client,
      String prefix,
      Duration timeToLive,
      Codec<Object> values,
      Duration deadline) {
    this.name = name;
    this.client = client;
    this.deadline = deadline;
    content = new CacheContent(name, prefix, values);
    entries = new CacheEntries(client.async(), prefix, timeToLive);
    pending = new PendingWrites(entries::clear, client::isClosed);
  }

  @Override
  public String getName() {
    return name;
  }

  @Override
  public Object getNativeCache() {
    return client;
  }

  // Reads

  @Override
  public @Nullable ValueWrapper get(Object key) {
    CacheKey stored = content.keyOrNull(key);
    return stored == null || !client.mayBlock()
        ? null
        : content.hitOrNull(BlockingCalls.await(tryRead(stored, entries::readValue)));
  }

  @Override
  @SuppressWarnings("unchecked")
  public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
    ValueWrapper found = get(key);
    Object value = found == null ? null : found.get();
    if (value != null && type != null && !type.isInstance(value)) {
      throw new IllegalStateException("The cached value is no " + type.getName() + ".");
    }
    return (T) value;
  }

  /** Only one thread of this process loads a missing key. Other processes may load it too. */
  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    Supplier<ValueWrapper> load =
        () -> {
          try {
            return new SimpleValueWrapper(loader.call());
          } catch (Exception failed) {
            throw new ValueRetrievalException(key, loader, failed);
          }
        };
    CacheKey stored = content.keyOrNull(key);
    if (stored == null || !client.mayBlock()) {
      return (T) load.get().get();
    }
    ValueWrapper found = null;
    while (found == null) {
      Seen seen = BlockingCalls.await(tryRead(stored, entries::read));
      found = content.hitOrNull(seen);
      if (found == null) {
        found = loadOnceOrNull(BlockingCalls.await(ticket(stored, seen)), load);
      }
    }
    return (T) found.get();
  }

  @Override
  public CompletableFuture<@Nullable ValueWrapper> retrieve(Object key) {
    CacheKey stored = content.keyOrNull(key);
    return stored == null
        ? completedFuture(null)
        : offLoop(tryRead(stored, entries::readValue)).thenApply(content::hitOrNull);
  }

  @Override
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    CacheKey stored = content.keyOrNull(key);
    if (stored == null) {
      return loader.get();
    }
    return offLoop(tryRead(stored, entries::read))
        .thenCompose(seen ->
            hitOr(
                seen, () -> ticket(stored, seen).thenCompose(ticket -> loadOnce(ticket, loader))));
  }

  @SuppressWarnings("unchecked")
  private <T> CompletableFuture<T> hitOr(@Nullable Seen seen, Supplier<CompletableFuture<T>> miss) {
    ValueWrapper hit = content.hitOrNull(seen);
    return hit == null ? miss.get() : completedFuture((T) hit.get());
  }

  private static <T extends @Nullable Object> CompletableFuture<T> offLoop(
      CompletableFuture<T> call) {
    return call.whenCompleteAsync((result, failure) -> {});
  }

  /**
   * Reads after this process's earlier writes of the key. Completes with null, a miss, if the store
   * does not answer, the key is too large, or a failed write may have left a stale entry.
   */
  private CompletableFuture<@Nullable Seen> tryRead(
      CacheKey key, Function<CacheKey, CompletableFuture<Seen>> request) {
    CompletableFuture<@Nullable Seen> read =
        pending
            .isCurrent(key.entry())
            .thenCompose(isCurrent -> isCurrent ? request.apply(key) : completedFuture(null));
    return BlockingCalls.within(deadline, read)
        .handle((seen, failure) -> {
          isStoreUnreachable = failure != null && BlockingCalls.isOutage(failure);
          if (failure != null) {
            if (!BlockingCalls.isOutage(failure)
                && !BlockingCalls.has(failure, Failure.KEY_TOO_LARGE)) {
              throw new CompletionException(BlockingCalls.causeOf(failure));
            }
            content.warn("cannot read an entry, and reports a miss", failure);
          }
          return seen;
        });
  }

  // Loads

  /** Like {@link #get(Object)}, but a miss claims the entry for {@link #putLoaded}. */
  Lookup lookUp(Object key) {
    CacheKey stored = content.keyOrNull(key);
    return stored == null || !client.mayBlock()
        ? new Lookup(null, null)
        : BlockingCalls.await(
            hitOrClaim(stored, BlockingCalls.await(tryRead(stored, entries::readValue))));
  }

  CompletableFuture<Lookup> lookUpAsync(Object key) {
    CacheKey stored = content.keyOrNull(key);
    return stored == null
        ? completedFuture(new Lookup(null, null))
        : offLoop(tryRead(stored, entries::readValue))
            .thenCompose(seen -> {
              CompletableFuture<Lookup> lookup = hitOrClaim(stored, seen);
              return lookup.isDone() ? lookup : offLoop(lookup);
            });
  }

  private CompletableFuture<Lookup> hitOrClaim(CacheKey key, @Nullable Seen seen) {
    ValueWrapper hit = content.hitOrNull(seen);
    return hit != null
        ? completedFuture(new Lookup(hit, null))
        : ticket(key, seen).thenApply(ticket -> new Lookup(null, ticket));
  }

  /** Stores a value that was loaded after a miss, unless the key has been written since. */
  void putLoaded(Lookup miss, @Nullable Object value) {
    Ticket ticket = miss.ticket;
    if (ticket != null && ticket.claim != null) {
      byte[] bytes = content.bytesOrNull(value);
      CompletableFuture<?> write = pending.fill(ticket.key.entry(), () -> store(ticket, bytes));
      if (waitsForWrites()) {
        write.join();
      }
    }
  }

  private CompletableFuture<Ticket> ticket(CacheKey key, @Nullable Seen miss) {
    Ticket unclaimed = new Ticket(key, null, writes.get());
    return miss == null
        ? completedFuture(unclaimed)
        : BlockingCalls.within(deadline, entries.claim(miss))
            .whenComplete(this::warnIfNotStored)
            .handle((claim, failure) -> failure == null ? new Ticket(key, claim, 0) : unclaimed);
  }

  /** Returns null if another thread's load has failed. The caller then tries its own loader. */
  private @Nullable ValueWrapper loadOnceOrNull(Ticket ticket, Supplier<ValueWrapper> loader) {
    Load own = new Load(Thread.currentThread(), new CompletableFuture<>());
    Load running = loads.putIfAbsent(ticket, own);
    if (running != null) {
      return running.thread.equals(own.thread) ? loader.get() : running.result.join();
    }
    ValueWrapper value = null;
    try {
      value = content.hitOrNull(BlockingCalls.await(readAgain(ticket)));
      if (value == null) {
        try {
          value = loader.get();
        } finally {
          finish(ticket, value).join();
        }
      }
      return value;
    } finally {
      loads.remove(ticket);
      own.result.complete(value);
    }
  }

  @SuppressWarnings("unchecked")
  private <T> CompletableFuture<T> loadOnce(Ticket ticket, Supplier<CompletableFuture<T>> loader) {
    CompletableFuture<T> own = new CompletableFuture<>();
    CompletableFuture<T> running = (CompletableFuture<T>) asyncLoads.putIfAbsent(ticket, own);
    if (running != null) {
      return offLoop(running);
    }
    var _ = // the callback handles both endings
        readAgain(ticket)
            .thenComposeAsync(seen -> hitOr(seen, () -> load(ticket, loader)))
            .handle((value, failure) -> {
              asyncLoads.remove(ticket);
              return failure == null ? own.complete(value) : own.completeExceptionally(failure);
            });
    return offLoop(own);
  }

  private <T> CompletableFuture<T> load(Ticket ticket, Supplier<CompletableFuture<T>> loader) {
    CompletableFuture<T> loaded = completedFuture(loader).thenCompose(Supplier::get);
    return loaded
        .<@Nullable ValueWrapper>handle(
            (value, failure) -> failure == null ? new SimpleValueWrapper(value) : null)
        .thenComposeAsync(value -> finish(ticket, value))
        .thenCompose(finished -> loaded);
  }

  /**
   * Reads the entry once more, because a load with the same ticket may have ended since the miss.
   */
  private CompletableFuture<@Nullable Seen> readAgain(Ticket ticket) {
    return ticket.claim == null ? completedFuture(null) : tryRead(ticket.key, entries::readValue);
  }

  /** Stores a loaded value, or else releases the claim. Never fails. */
  private CompletableFuture<Boolean> finish(Ticket ticket, @Nullable ValueWrapper loaded) {
    return store(
        ticket, ticket.claim == null || loaded == null ? null : content.bytesOrNull(loaded.get()));
  }

  private CompletableFuture<Boolean> store(Ticket ticket, byte @Nullable [] bytes) {
    String claim = ticket.claim;
    if (claim == null) {
      return completedFuture(false);
    }
    CompletableFuture<Boolean> write =
        bytes == null
            ? entries.release(ticket.key, claim)
            : entries
                .putIfClaimed(ticket.key, claim, bytes)
                .whenComplete(this::warnIfNotStored)
                .exceptionallyCompose(failure -> entries.release(ticket.key, claim));
    return BlockingCalls.within(deadline, write).exceptionally(failure -> false);
  }

  private void warnIfNotStored(@Nullable Object unused, @Nullable Throwable failure) {
    if (failure != null) {
      content.warn("cannot store a value", failure);
    }
  }

  // Writes

  /** A value that cannot be stored evicts the old one, which is out of date. */
  @Override
  public void put(Object key, @Nullable Object value) {
    CacheKey stored = content.keyOrNull(key);
    byte[] bytes = stored == null ? null : content.bytesOrNull(value);
    CompletableFuture<?> write =
        write(
            stored,
            place ->
                bytes == null
                    ? entries.evict(place)
                    : entries
                        .put(place, bytes)
                        .whenComplete(this::warnIfNotStored)
                        .exceptionallyCompose(failure -> entries.evict(place)));
    if (!isStoreUnreachable && waitsForWrites()) {
      Throwable failure =
          BlockingCalls.within(deadline, write).handle((done, failed) -> failed).join();
      if (failure != null && !BlockingCalls.isOutage(failure)) {
        await(write); // throws it
      }
    }
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    BlockingCalls.requireMayBlock(client);
    CacheKey stored = content.keyOrNull(key);
    if (stored == null) {
      return null;
    }
    byte[] bytes = content.bytesOrNull(value);
    try {
      while (true) {
        Seen seen = await(pending.ended(stored.entry()).thenCompose(ended -> entries.read(stored)));
        ValueWrapper hit = content.hitOrNull(seen);
        if (hit != null || bytes == null) {
          return hit;
        } else if (await(entries.putIfUnchanged(seen, bytes))) {
          writes.incrementAndGet();
          return null;
        }
      }
    } catch (InvalidRequestException tooLarge) {
      warnIfNotStored(value, tooLarge);
      return null;
    }
  }

  @Override
  public void evict(Object key) {
    awaitIf(waitsForWrites(), write(content.keyOrNull(key), entries::evict));
  }

  @Override
  public boolean evictIfPresent(Object key) {
    AtomicBoolean wasPresent = new AtomicBoolean();
    awaitIf(
        client.mayBlock(),
        write(
            content.keyOrNull(key),
            place -> entries.evictIfPresent(place).thenAccept(wasPresent::set)));
    return wasPresent.get();
  }

  @Override
  public void clear() {
    awaitIf(waitsForWrites(), track(pending.clear()));
  }

  /** Returns false, which the contract allows if it is unknown whether there were entries. */
  @Override
  public boolean invalidate() {
    awaitIf(client.mayBlock(), track(pending.clear()));
    return false;
  }

  /** Writes the key's entry if it can have one. */
  private CompletableFuture<?> write(
      @Nullable CacheKey stored, Function<CacheKey, CompletableFuture<?>> call) {
    return track(
        stored == null
            ? completedFuture(false)
            : pending.write(stored.entry(), () -> call.apply(stored), () -> entries.evict(stored)));
  }

  /** Counts a write, and logs its failure because its caller may have left. */
  private CompletableFuture<?> track(CompletableFuture<?> write) {
    writes.incrementAndGet();
    return write.whenComplete((done, failure) -> {
      if (failure != null) {
        content.warn("cannot write, and keeps trying to remove the old entry", failure);
      }
    });
  }

  private boolean waitsForWrites() {
    return client.mayBlock() && !BlockingCalls.isEventLoop();
  }

  private void awaitIf(boolean waits, CompletableFuture<?> write) {
    if (waits) {
      await(write);
    }
  }

  private <T> T await(CompletableFuture<T> write) {
    return BlockingCalls.await(BlockingCalls.within(deadline, write));
  }

  CompletableFuture<?> writesEnded() {
    return pending.allEnded();
  }
}
