package io.cairn.client;

import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A durable key-value store for text. Keys and values are strings, stored as UTF-8. A key can also
 * be a {@link Tuple}, which sorts as its parts do.
 *
 * <p>{@link #DistributedKVStore()} and {@link #open} run a node in this program. {@link #connect}
 * uses nodes that run elsewhere. The guarantees are the same in both cases. A write that has
 * returned is on disk, so nothing is lost if a program ends without closing its store. Threads of
 * the store do not keep the JVM alive.
 *
 * <p>Calls that name no {@link ConsistencyLevel} are STRONG. Calls that fail throw a {@link
 * CairnException}. A string with half a surrogate pair cannot be written as UTF-8 and throws an
 * {@link InvalidRequestException}. Null arguments throw a {@link NullPointerException}.
 * Thread-safe.
 */
public final class DistributedKVStore implements AutoCloseable {

  private final CairnClient client;
  private final Runnable onClose;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** The prefixes of maps in which {@link DoubleKeys} has found no old key. */
  private final Set<ByteString> checkedPrefixes =
      Collections.newSetFromMap(
          CacheBuilder.newBuilder().maximumSize(10_000).<ByteString, Boolean>build().asMap());

  /**
   * Opens the store in the default directory. That is the environment variable CAIRN_DATA_DIR, else
   * the system property cairn.data.dir, else .cairn/embedded in the user's home.
   *
   * <p>Stores of one program on the same directory share one node. Another program cannot use the
   * directory at the same time.
   *
   * @throws IllegalStateException if the artifact io.cairn:cairn-server-node is not on the class
   *     path, or if the user has no home and nothing else names a directory
   */
  public DistributedKVStore() {
    this(EmbeddedNodeRegistry.acquire(EmbeddedNodeRegistry.defaultDirectory()));
  }

  private DistributedKVStore(EmbeddedNodeRegistry.Shared shared) {
    this(shared.newClient(), () -> EmbeddedNodeRegistry.release(shared));
  }

  private DistributedKVStore(CairnClient client, Runnable onClose) {
    this.client = client;
    this.onClose = onClose;
  }

  /**
   * Opens the store in a directory. Otherwise like {@link #DistributedKVStore()}.
   *
   * @param dataDirectory created if it does not exist
   * @throws IllegalStateException if the artifact io.cairn:cairn-server-node is not on the class
   *     path
   */
  public static DistributedKVStore open(Path dataDirectory) {
    return new DistributedKVStore(EmbeddedNodeRegistry.acquire(dataDirectory));
  }

  /**
   * Uses nodes that run elsewhere. The store connects with the first call. One node of the cluster
   * that can be reached is enough, because the client learns the others from it.
   *
   * @param endpoints "host:port,host:port"; a missing port is 7400
   * @throws IllegalArgumentException if an endpoint is malformed
   */
  public static DistributedKVStore connect(String endpoints) {
    return over(CairnClient.connect(endpoints));
  }

  /** Uses a client that the caller has built. Closing the store closes the client. */
  public static DistributedKVStore over(CairnClient client) {
    return new DistributedKVStore(client, () -> {});
  }

  /** Sets a key to a value. */
  public void put(String key, String value) {
    put(key, value, ConsistencyLevel.STRONG);
  }

  /**
   * Sets a key to a value.
   *
   * @param key not empty; at most 64 KiB as UTF-8 by default
   * @param value may be empty; at most 1 MiB as UTF-8 by default
   */
  public void put(String key, String value, ConsistencyLevel level) {
    client.put(RowText.encode("key", key), RowText.encode("value", value), level);
  }

  /**
   * Sets a key to a value, for example for half an hour:
   *
   * <pre>{@code
   * store.put("session/7", "ann", expireAfter(ofMinutes(30)), EVENTUAL);
   * }</pre>
   */
  public void put(String key, String value, WriteOption... options) {
    client.put(
        RowText.encode("key", key), RowText.encode("value", value), strongByDefault(options));
  }

  /** Like {@link #put(String, String, WriteOption...)}, for a tuple. */
  public void put(Tuple key, String value, WriteOption... options) {
    client.put(key.pack(), RowText.encode("value", value), strongByDefault(options));
  }

  private static WriteOption[] strongByDefault(WriteOption[] options) {
    return Stream.of(options).anyMatch(ConsistencyLevel.class::isInstance)
        ? options
        : ObjectArrays.concat(options, ConsistencyLevel.STRONG);
  }

  /**
   * Sets any number of keys to their values, in large batches. Not atomic.
   *
   * @throws PutAllException tells which entries were written, in the order of the map's entry set
   * @see CairnClient#putAll
   */
  public void putAll(Map<String, String> entries, WriteOption... options) {
    putAll(entries.entrySet(), options);
  }

  /**
   * Like {@link #putAll(Map, WriteOption...)}, for entries that need not fit in memory. If a key
   * occurs more than once, its last entry wins.
   */
  public void putAll(
      Iterable<? extends Map.Entry<String, String>> entries, WriteOption... options) {
    new PutAll<>(
            client.state(),
            entries,
            entry -> RowText.encode("key", entry.getKey()),
            entry -> RowText.encode("value", entry.getValue()),
            WriteOptions.of(ConsistencyLevel.STRONG, options))
        .run();
  }

  /**
   * Returns the value of a key, or null if the key does not exist.
   *
   * @throws InvalidRequestException if the value is not text
   */
  public @Nullable String get(String key) {
    return get(key, ConsistencyLevel.STRONG);
  }

  /**
   * Returns the value of a key, or null if the key does not exist.
   *
   * @throws InvalidRequestException if the value is not text
   */
  public @Nullable String get(String key, ConsistencyLevel level) {
    return TextKeys.valueOrNull(bytesOrNull(client.get(RowText.encode("key", key), level)));
  }

  /** Like {@link #get(String)}, for a tuple. */
  public @Nullable String get(Tuple key) {
    return get(key, ConsistencyLevel.STRONG);
  }

  /** Like {@link #get(String, ConsistencyLevel)}, for a tuple. */
  public @Nullable String get(Tuple key, ConsistencyLevel level) {
    return TextKeys.valueOrNull(bytesOrNull(client.get(key.pack(), level)));
  }

  private static byte @Nullable [] bytesOrNull(@Nullable VersionedValue found) {
    return found == null ? null : found.value();
  }

  /** Returns those of the keys that exist with their values, in the order given. */
  public Map<String, String> multiGet(Collection<String> keys) {
    return multiGet(keys, ConsistencyLevel.STRONG);
  }

  /**
   * Returns those of the keys that exist with their values, in the order given. To read keys at one
   * point in time, use a transaction.
   *
   * @param keys at most 1,000 by default
   */
  public Map<String, String> multiGet(Collection<String> keys, ConsistencyLevel level) {
    return TextKeys.TEXT.multiGet(keys, packed -> values(packed, level));
  }

  /** Like {@link #multiGet(Collection)}, for tuples. */
  public SequencedMap<Tuple, String> multiGetTuples(Collection<Tuple> keys) {
    return TextKeys.TUPLES.multiGet(keys, packed -> values(packed, ConsistencyLevel.STRONG));
  }

  private List<byte @Nullable []> values(List<byte[]> keys, ConsistencyLevel level) {
    List<byte @Nullable []> values = new ArrayList<>();
    client.multiGet(keys, level).forEach(found -> values.add(bytesOrNull(found)));
    return values;
  }

  /** Returns true if a key exists. */
  public boolean exists(Tuple key) {
    return client.exists(key.pack(), ConsistencyLevel.STRONG);
  }

  /** Returns true if a key exists. */
  public boolean exists(String key) {
    return exists(key, ConsistencyLevel.STRONG);
  }

  /** Returns true if a key exists. */
  public boolean exists(String key, ConsistencyLevel level) {
    return client.exists(RowText.encode("key", key), level);
  }

  /** Deletes a key. Does nothing if the key does not exist. */
  public void delete(String key) {
    delete(key, ConsistencyLevel.STRONG);
  }

  /** Deletes a key. Does nothing if the key does not exist. */
  public void delete(String key, ConsistencyLevel level) {
    client.delete(RowText.encode("key", key), level);
  }

  /** Deletes a key. Does nothing if the key does not exist. */
  public void delete(Tuple key) {
    client.delete(key.pack(), ConsistencyLevel.STRONG);
  }

  /** Sets a key to a value if the key does not exist. Returns false if it exists. */
  public boolean putIfAbsent(String key, String value, WriteOption... options) {
    return putIf(key, value, Condition.absent(), options);
  }

  /** Sets a key to a value if the key exists. Returns false if it does not. */
  public boolean replace(String key, String value, WriteOption... options) {
    return putIf(key, value, Condition.present(), options);
  }

  /**
   * Sets a key to a value if it has the expected one. Returns false if it has another or none, for
   * example because somebody else was faster: read it, and try again.
   */
  public boolean replace(String key, String expected, String value, WriteOption... options) {
    return putIf(key, value, Condition.value(RowText.encode("expected value", expected)), options);
  }

  private boolean putIf(String key, String value, Condition condition, WriteOption... options) {
    return client
        .putIf(RowText.encode("key", key), RowText.encode("value", value), condition, options)
        .done();
  }

  /** Deletes a key if it has the expected value. Returns false if it has another or none. */
  public boolean delete(String key, String expected) {
    return client
        .deleteIf(
            RowText.encode("key", key), Condition.value(RowText.encode("expected value", expected)))
        .done();
  }

  /** Sets a key to a value, and returns the value that it replaced, or null. */
  public @Nullable String getAndPut(String key, String value, WriteOption... options) {
    return transactOn(
        key,
        transaction -> {
          String before = transaction.get(key);
          transaction.put(key, value, options);
          return before;
        });
  }

  /** Deletes a key, and returns the value that it had, or null. */
  public @Nullable String getAndDelete(String key) {
    return transactOn(
        key,
        transaction -> {
          String before = transaction.get(key);
          if (before != null) {
            transaction.delete(key);
          }
          return before;
        });
  }

  private @Nullable String transactOn(
      String key, Function<TextTransaction, @Nullable String> work) {
    return client.transactOn(
        RowText.encode("key", key), transaction -> work.apply(new TextTransaction(transaction)));
  }

  /**
   * Makes a key expire after this time from now, whether that is sooner or later than before. The
   * key keeps its value and gets a new version. Always STRONG.
   *
   * @param ttl at least a millisecond; at most 10 years
   * @return false if the key does not exist
   */
  public boolean setExpiry(String key, Duration ttl) {
    return client.setExpiry(RowText.encode("key", key), ttl);
  }

  /** Makes a key permanent. Otherwise like {@link #setExpiry}. */
  public boolean removeExpiry(String key) {
    return client.removeExpiry(RowText.encode("key", key));
  }

  /**
   * Lets a key live for at least this time from now. Returns false if it does not exist.
   *
   * @see CairnClient#extendExpiry
   */
  public boolean extendExpiry(String key, Duration ttl) {
    return client.extendExpiry(RowText.encode("key", key), ttl);
  }

  /**
   * Adds to the number in a key, and returns the sum. A key that does not exist counts as 0.
   *
   * @param delta may be negative
   * @param options a time to live applies only if the key does not exist yet
   * @throws CairnException with the reason NOT_A_NUMBER if the value is not a whole number, or if
   *     the sum does not fit a long
   */
  public long increment(String key, long delta, WriteOption... options) {
    return client.increment(RowText.encode("key", key), delta, options);
  }

  /** Like {@link #increment(String, long, WriteOption...)}, for a tuple. */
  public long increment(Tuple key, long delta, WriteOption... options) {
    return client.increment(key.pack(), delta, options);
  }

  /**
   * Adds to a number if the sum lies within the bounds, and otherwise writes nothing. The result
   * also has the time that the key has left, so a rate limiter is one call:
   *
   * <pre>{@code
   * IncrementResult calls =
   *     store.tryIncrement("calls/ann", 1, Bounds.atMost(100), expireAfter(ofMinutes(1)));
   * }</pre>
   *
   * <p>Otherwise like {@link #increment(String, long, WriteOption...)}.
   */
  public IncrementResult tryIncrement(
      String key, long delta, Bounds bounds, WriteOption... options) {
    return client.tryIncrement(RowText.encode("key", key), delta, bounds, options);
  }

  /** Like {@link #tryIncrement(String, long, Bounds, WriteOption...)}, for a tuple. */
  public IncrementResult tryIncrement(
      Tuple key, long delta, Bounds bounds, WriteOption... options) {
    return client.tryIncrement(key.pack(), delta, bounds, options);
  }

  /**
   * Runs a function as a transaction: all its reads and writes take effect at one point in time, or
   * not at all.
   *
   * <pre>{@code
   * int left = store.transact(tx -> {
   *   int rest = Integer.parseInt(tx.get("stock/42")) - 1;
   *   tx.put("stock/42", "" + rest);
   *   tx.put("order/7", "42");
   *   return rest;
   * });
   * }</pre>
   *
   * <p>If somebody else changes what the function has read, the function runs again, so it must
   * have no other effects. An exception that it throws ends the transaction without a write.
   *
   * @see CairnClient#transact
   */
  public <T extends @Nullable Object> T transact(Function<TextTransaction, T> work) {
    return client.transact(transaction -> work.apply(new TextTransaction(transaction)));
  }

  /**
   * Applies several writes atomically, and only if all checks hold.
   *
   * @see Txn
   */
  public TxnResult txn(Txn txn) {
    return client.txn(txn);
  }

  /** Deletes every key. */
  public void clear() {
    clear(ConsistencyLevel.STRONG);
  }

  /**
   * Deletes every key. Writes made at the same time may or may not be deleted.
   *
   * @throws OutcomeUnknownException if some keys may be deleted and others not; call it again to
   *     delete all
   */
  public void clear(ConsistencyLevel level) {
    client.clear(KeyRange.all(), level);
  }

  /**
   * Returns every key in order, as a set in memory that the caller may change. For more than some
   * hundred thousand keys use {@link #keyStream}, which does not hold all keys in memory.
   *
   * @throws InvalidRequestException if a key is not text
   */
  public Set<String> keys() {
    Set<String> keys = new LinkedHashSet<>();
    try (CloseableIterator<byte[]> iterator = client.keys(allStrong())) {
      iterator.forEachRemaining(key -> keys.add(RowText.decode("key", key)));
    }
    return keys;
  }

  /**
   * Returns every key in order. The keys are fetched while the stream is read, so it needs little
   * memory. The stream must be closed:
   *
   * <pre>{@code
   * try (Stream<String> keys = store.keyStream()) {
   *   keys.filter(key -> key.startsWith("user/")).forEach(System.out::println);
   * }
   * }</pre>
   *
   * <p>Reading the stream throws an {@link InvalidRequestException} if a key is not text.
   */
  public Stream<String> keyStream() {
    return client.keys(allStrong()).stream().map(key -> RowText.decode("key", key));
  }

  /** Returns the entries whose keys start with a prefix, in key order, as a map in memory. */
  public Map<String, String> scan(String prefix) {
    return scan(ScanOptions.in(KeyRange.prefix(prefix)));
  }

  /**
   * Returns the first entries whose keys start with a prefix, in key order.
   *
   * @param limit at least 1
   */
  public Map<String, String> scan(String prefix, int limit) {
    ScanOptions.requirePositive(limit);
    return scan(ScanOptions.in(KeyRange.prefix(prefix)).limit(limit));
  }

  /**
   * Returns the entries that the options select, in the direction of the scan, as a map in memory.
   * The last key of one page leads to the next:
   *
   * <pre>{@code
   * ScanOptions users = ScanOptions.in(KeyRange.prefix("user/")).limit(100);
   * SequencedMap<String, String> first = store.scan(users);
   * SequencedMap<String, String> second = store.scan(users.after(first.lastEntry().getKey()));
   * }</pre>
   *
   * @throws InvalidRequestException if a key or value is not text
   */
  public SequencedMap<String, String> scan(ScanOptions options) {
    return TextKeys.TEXT.collect(rows(options));
  }

  /**
   * Like {@link #scan(ScanOptions)}, for keys that are tuples.
   *
   * @throws IllegalArgumentException if a key is not a tuple
   */
  public SequencedMap<Tuple, String> scanTuples(ScanOptions options) {
    return TextKeys.TUPLES.collect(rows(options));
  }

  /** Like {@link #scan}, for any number of entries. Close it, as a {@link #keyStream}. */
  public Stream<Map.Entry<String, String>> entryStream(String prefix, ConsistencyLevel level) {
    return entryStream(ScanOptions.in(KeyRange.prefix(prefix)).at(level));
  }

  /** Like {@link #scan(ScanOptions)}, for any number of entries. Close the stream. */
  public Stream<Map.Entry<String, String>> entryStream(ScanOptions options) {
    return rows(options).map(TextKeys.TEXT::decode);
  }

  /**
   * Returns the entries of a prefix from a {@linkplain ScanOptions#atOneMoment snapshot read}, as
   * they were at one point in time. Close the stream.
   */
  public Stream<Map.Entry<String, String>> entryStreamAtOneMoment(String prefix) {
    return entryStream(ScanOptions.in(KeyRange.prefix(prefix)).atOneMoment());
  }

  private Stream<Map.Entry<byte[], byte[]>> rows(ScanOptions options) {
    return client.scan(options.orStrong()).stream()
        .map(entry -> Map.entry(entry.key(), entry.value().value()));
  }

  /** Counts the keys that start with a prefix. It reads them all, so many keys take long. */
  public long count(String prefix) {
    KeyRange range = KeyRange.prefix(RowText.encode("prefix", prefix));
    try (Stream<byte[]> keys =
        client.keys(ScanOptions.in(range).at(ConsistencyLevel.STRONG)).stream()) {
      return keys.count();
    }
  }

  /**
   * Deletes the keys that start with a prefix. Otherwise like {@link #clear(ConsistencyLevel)}.
   *
   * @throws IllegalArgumentException if the prefix is empty
   */
  public void clearPrefix(String prefix) {
    client.clear(KeyRange.prefix(notEmpty(prefix)), ConsistencyLevel.STRONG);
  }

  /**
   * Deletes the keys of a range, such as that of a {@linkplain Tuple#range tuple}. Otherwise like
   * {@link #clear(ConsistencyLevel)}.
   *
   * @throws IllegalArgumentException if an empty prefix or empty bounds would select every key
   */
  public void clear(KeyRange range) {
    client.clear(range, ConsistencyLevel.STRONG);
  }

  private static byte[] notEmpty(String prefix) {
    if (prefix.isEmpty()) {
      throw new IllegalArgumentException("the prefix is empty, which would mean every key");
    }
    return RowText.encode("prefix", prefix);
  }

  /**
   * Returns the keys with a prefix as a map that all programs share:
   *
   * <pre>{@code
   * ConcurrentMap<String, Long> visits = store.map("visits/", Codec.TEXT, Codec.LONG);
   * visits.merge("home", 1L, Long::sum);
   * }</pre>
   *
   * <p>The map holds no data: each method is a STRONG call. Those of one key are atomic. The
   * function of {@code compute} or {@code merge} may run more than once, so it must have no other
   * effects. {@code size} reads all keys. Iterators go in the order of the encoded keys, and may or
   * may not show changes made meanwhile. Keys and values are never null.
   *
   * <p>Values are copies. Two match if they are equal, or have the same class and encoding. The
   * views of values and entries remove an element only while its key still has the value that was
   * read. A method that cannot decode a key's value throws, and leaves that key unchanged.
   *
   * @param prefix not empty, and not the start of other keys: end it with a slash
   * @param options of each write, for example a time to live
   */
  public <K, V> ConcurrentMap<K, V> map(
      String prefix, Codec<K> keys, Codec<V> values, WriteOption... options) {
    byte[] start = notEmpty(prefix);
    @SuppressWarnings("unchecked") // K is Double then
    Codec<K> checked =
        Codec.DOUBLE.equals(keys)
            ? (Codec<K>) new DoubleKeys(client, start, checkedPrefixes)
            : keys;
    return new PrefixMap<>(client, start, checked, values, options);
  }

  /**
   * Moves each entry of a {@link #map} to the key that the codec writes for it today, and returns
   * how many entries it has moved. Use it after a codec's encoding has changed, as that of {@link
   * Codec#DOUBLE} did between Java 17 and 25:
   *
   * <pre>{@code
   * store.reencodeKeys("readings/", Codec.DOUBLE, Codec.TEXT, (old, current) -> current);
   * }</pre>
   *
   * <p>Each entry moves atomically, with the time to live that it has left. Keys that the codec
   * cannot decode stay as they are. The call is safe to repeat, and to run beside other writers.
   *
   * @param merge gets the old entry's value and the current one if the map has both keys, and may
   *     run more than once. The result expires when the current entry would have.
   */
  public <K, V> long reencodeKeys(
      String prefix, Codec<K> keys, Codec<V> values, BinaryOperator<V> merge) {
    return new KeyReencoding<>(client, notEmpty(prefix), keys, values, merge).run();
  }

  /**
   * Returns a local, read-only copy of the keys with a prefix, which keeps itself current and may
   * take 64 MiB:
   *
   * <pre>{@code
   * Mirror<String, String> settings = store.mirror("settings/", Codec.TEXT, Codec.TEXT);
   * String theme = settings.get("theme"); // the key settings/theme
   * }</pre>
   *
   * <p>Waits until the copy has every write that was committed before the call.
   *
   * @param prefix not empty; as in a {@link #map}, it is not part of the mirror's keys
   * @throws IllegalStateException if the entries exceed the limit
   */
  public <K, V> Mirror<K, V> mirror(String prefix, Codec<K> keys, Codec<V> values) {
    return mirror(prefix, keys, values, Mirror.DEFAULT_MAX_BYTES);
  }

  /**
   * Like {@link #mirror(String, Codec, Codec)}, with another limit. A mirror that outgrows its
   * limit is not updated until the entries fit again.
   *
   * @param maxBytes for the keys, the values and 80 bytes for each entry. A reload holds two
   *     copies.
   */
  public <K, V> Mirror<K, V> mirror(String prefix, Codec<K> keys, Codec<V> values, long maxBytes) {
    byte[] start = notEmpty(prefix);
    if (Codec.DOUBLE.equals(keys)) {
      new DoubleKeys(client, start, checkedPrefixes).requireNoOldKeys();
    }
    return client.mirror(start, keys, values, maxBytes);
  }

  private static ScanOptions allStrong() {
    return ScanOptions.all().at(ConsistencyLevel.STRONG);
  }

  /**
   * Writes a key that exists as long as this program runs.
   *
   * @param ttl the time from the program's death until the key expires; at least 1 s in practice
   */
  public KeptKey keep(String key, String value, Duration ttl) {
    return client.keep(RowText.encode("key", key), RowText.encode("value", value), ttl);
  }

  /**
   * Waits for a lock, which one program at a time can hold.
   *
   * @param name a key that has no other use
   * @param ttl the time from the holder's death until the lock is free; at least 1 s in practice
   * @throws IllegalStateException if this thread already holds the lock
   */
  public Lock lock(String name, Duration ttl) {
    return client.lock(RowText.encode("name", name), ttl);
  }

  /**
   * Waits for a lock, but not for longer than {@code wait}, which may be zero. Returns null if
   * somebody else still holds the lock after that time.
   */
  public @Nullable Lock tryLock(String name, Duration ttl, Duration wait) {
    return client.tryLock(RowText.encode("name", name), ttl, wait);
  }

  /** Returns who holds a lock; null if it is free, or its value does not name a process. */
  public @Nullable LockHolder lockHolderOrNull(String name) {
    return client.lockHolderOrNull(RowText.encode("name", name));
  }

  /**
   * Joins a leader election as a candidate. One program at a time is elected.
   *
   * @param name a key that has no other use
   * @param candidate the name that {@link Election#leaderOrNull} reports
   * @param ttl the time from the leader's death until the next election; at least 1 s in practice
   * @param leads called when this candidate is elected; it leads until the callback returns
   */
  public Election election(String name, String candidate, Duration ttl, Consumer<Lock> leads) {
    return client.election(RowText.encode("name", name), candidate, ttl, leads);
  }

  /**
   * Reports each change of the keys that start with a prefix, from now on:
   *
   * <pre>{@code
   * Watch watch = store.watch("cart/", change -> show(change.key(), change.value()));
   * }</pre>
   *
   * <p>The listener gets one change after the other, on a thread of the store. Only committed
   * changes are reported, each once. The {@link Watch} runs until it or the store is closed, and
   * resumes automatically when a node fails.
   */
  public Watch watch(String prefix, Consumer<TextChange> listener) {
    return watch(WatchOptions.prefix(prefix), listener);
  }

  /**
   * Reports changes of the keys that the options name. To keep a copy of them in memory, use a
   * {@link #mirror}.
   */
  public Watch watch(WatchOptions options, Consumer<TextChange> listener) {
    return client.watch(
        options,
        batch -> batch.changes().forEach(change -> listener.accept(new TextChange(change))));
  }

  /**
   * Returns the underlying client, whose keys and values are bytes. It is closed with the store.
   */
  public CairnClient client() {
    return client;
  }

  /**
   * Closes the store with its elections, locks, watches and kept keys ({@link CairnClient#close}).
   * An embedded node stops when the last store on its directory is closed. Closing twice is
   * allowed.
   */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      client.close();
      onClose.run();
    }
  }
}
