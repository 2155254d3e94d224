package io.cairn.spring;

import com.google.common.hash.Hashing;
import java.time.LocalDate;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The key under which a cache's entry is stored. Text, numbers and other common single values are
 * stored as they print. Other keys are stored as a hash of their {@linkplain KeyForms form}.
 *
 * @param entry the key of the value
 * @param type tells 7, 7L and "7" apart, which have the same place; empty if only text has this
 *     place, or for a hash
 */
record CacheKey(String entry, String type) {

  /** The unit separator. Text that contains it is not plain, so no text looks like another key. */
  private static final char MARK = 0x1F;

  /** The texts at which keys of several types are stored. */
  private static final Pattern SHARED =
      Pattern.compile(
          String.join(
              "|",
              "-?(\\d+(\\.\\d+)?(E[-+]?\\d+)?|Infinity)|NaN",
              "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}",
              "\\d{4}-\\d\\d-\\d\\d",
              "true|false",
              "[A-Z][A-Z\\d_]*"));

  private static final Set<Class<?>> PRINTED =
      Set.of(String.class, UUID.class, LocalDate.class, Boolean.class);

  /** Throws an {@link IllegalArgumentException} if the key cannot be cached. */
  static CacheKey of(String prefix, Object key) {
    Class<?> type = key.getClass();
    if (key instanceof Enum<?> constant && SHARED.matcher(constant.name()).matches()) {
      return new CacheKey(prefix + constant.name(), constant.getDeclaringClass().getName());
    } else if ((PRINTED.contains(type) || KeyForms.NUMBERS.contains(type))
        && SHARED.matcher(KeyForms.textOf(key)).matches()) {
      return new CacheKey(prefix + KeyForms.textOf(key), type.getSimpleName());
    } else if (key instanceof String text && isPlain(text)) {
      return new CacheKey(prefix + text, "");
    }
    return new CacheKey(prefix + MARK + Hashing.sha256().hashUnencodedChars(KeyForms.of(key)), "");
  }

  private static boolean isPlain(String text) {
    return text.codePoints()
        .noneMatch(each -> each == MARK || Character.getType(each) == Character.SURROGATE);
  }

  /** The key of the entry's note. It sorts close to the entry, so one shard usually has both. */
  String note() {
    return entry + MARK;
  }
}
