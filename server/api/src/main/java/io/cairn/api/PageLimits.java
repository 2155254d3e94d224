package io.cairn.api;

/** The limits of a {@code Page}, the call for short scans. */
public final class PageLimits {
  public static final int ENTRIES = 1_000;

  /** The default limit of one value, which a client's link must already carry within a timeout. */
  public static final int BYTES = 1 << 20;

  private PageLimits() {}
}
