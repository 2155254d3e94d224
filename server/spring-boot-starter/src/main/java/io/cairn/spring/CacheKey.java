package io.cairn.spring;

import com.google.common.hash.Hashing;
import java.util.regex.Pattern;

/**
 * The place of a cache's entry in the store. Text and numbers are stored as they print, and other
 * keys as a hash of their {@linkplain KeyForms form}.
 *
 * @param entry the key of the value
 * @param type tells 7, 7L and "7" apart, which have the same place; empty for all other keys
 */
record CacheKey(String entry, String type) {

  /** The unit separator. Text that contains it is not plain, so no text looks like another key. */
  private static final char MARK = 0x1F;

  private static final Pattern NUMBER =
      Pattern.compile("-?(\\d+(\\.\\d+)?(E[-+]?\\d+)?|Infinity)|NaN");

  /** Throws an {@link IllegalArgumentException} if the key cannot be cached. */
  static CacheKey of(String prefix, Object key) {
    if (KeyForms.NUMBERS.contains(key.getClass())
        || (key instanceof String text && isPlain(text))) {
      boolean isShared = NUMBER.matcher(key.toString()).matches();
      return new CacheKey(prefix + key, isShared ? key.getClass().getSimpleName() : "");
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
