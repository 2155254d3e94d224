package io.cairn.spring;

/** A part of a cache key has no form. The message names its class, and never its content. */
final class UncacheableKeyException extends IllegalArgumentException {

  private static final long serialVersionUID = 1;

  UncacheableKeyException(Class<?> type) {
    super("Cairn cannot tell when two of " + type.getTypeName() + " are equal");
  }
}
