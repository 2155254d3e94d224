package io.cairn.spring;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Throwables;
import io.cairn.api.Failure;
import io.cairn.api.Printable;
import io.cairn.client.CairnException;
import io.cairn.client.Codec;
import java.io.InvalidClassException;
import java.io.NotSerializableException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.support.NullValue;
import org.springframework.cache.support.SimpleValueWrapper;

/** Converts the keys and values of one cache. Where it cannot, it warns and returns null. */
final class CacheContent {

  private static final Logger LOG = LoggerFactory.getLogger(CairnCacheManager.class);

  private final String name;
  private final String prefix;
  private final Codec<Object> values;
  private final Map<String, Long> minuteOfWarning = new ConcurrentHashMap<>();

  CacheContent(String name, String prefix, Codec<Object> values) {
    this.name = name;
    this.prefix = prefix;
    this.values = values;
  }

  @Nullable CacheKey keyOrNull(Object key) {
    try {
      return CacheKey.of(prefix, key);
    } catch (RuntimeException | StackOverflowError unknown) { // also from the key's own methods
      warn(
          "skips a key; name its parts in the annotation, or give its classes an exact equals",
          unknown);
      return null;
    }
  }

  byte @Nullable [] bytesOrNull(@Nullable Object value) {
    if (value == null || value instanceof NullValue) {
      return new byte[0];
    }
    try {
      byte[] bytes = values.encode(value);
      if (bytes.length == 0) {
        throw new NotSerializableException("the codec returned no bytes, which stands for null");
      }
      return bytes;
    } catch (NotSerializableException | RuntimeException failed) {
      warn("cannot encode a value, and does not store it", failed);
      return null;
    }
  }

  @Nullable ValueWrapper hitOrNull(CacheEntries.@Nullable Seen seen) {
    byte[] bytes = seen == null ? null : seen.valueOrNull();
    if (bytes == null) {
      return null;
    }
    try {
      Object value = bytes.length == 0 ? null : values.decode(bytes);
      return new SimpleValueWrapper(value instanceof NullValue ? null : value);
    } catch (RuntimeException | LinkageError failed) {
      warn("cannot decode an entry, and reports a miss", failed);
      return null;
    }
  }

  /** Logs each problem once a minute. */
  void warn(String problem, Throwable failure) {
    Long minute = TimeUnit.NANOSECONDS.toMinutes(System.nanoTime());
    if (!minute.equals(minuteOfWarning.put(problem, minute))) {
      LOG.warn(Printable.line("The cache " + name + " " + problem + ": " + reasonOf(failure)));
    }
  }

  /** Quotes only messages that are known to have no key or value, unlike those of a codec. */
  static String reasonOf(Throwable failure) {
    return Throwables.getCausalChain(BlockingCalls.causeOf(failure)).stream()
        .map(cause ->
            switch (cause) {
              case CairnException known when known.reason() != Failure.NOT_TEXT -> known.toString();
              case UncacheableKeyException _,
                  NotSerializableException _,
                  InvalidClassException _,
                  ClassNotFoundException _,
                  LinkageError _ ->
                  cause.toString();
              default -> cause.getClass().getName();
            })
        .collect(joining(", caused by "));
  }
}
