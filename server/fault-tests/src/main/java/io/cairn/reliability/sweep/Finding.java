package io.cairn.reliability.sweep;

/** A rule of the sweep that a node has broken. */
final class Finding extends RuntimeException {
  Finding(String sentence) {
    super(sentence);
  }

  static void unless(boolean holds, String sentence) {
    if (!holds) {
      throw new Finding(sentence);
    }
  }
}
