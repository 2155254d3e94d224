package io.cairn.spring;

/**
 * Thrown if a part of a cache key cannot be converted to a stable text. The message names its
 * class, and never its content.
 */
final class UncacheableKeyException extends IllegalArgumentException {

  private static final long serialVersionUID = 1;

  UncacheableKeyException(Class<?> type) {
    super("Cairn cannot tell when two of " + type.getTypeName() + " are equal");
  }
}
