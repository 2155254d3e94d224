package io.cairn.storage;

/**
 * A cursor of {@link KeyValueStore#scanCached} has given up. The caller repeats the scan on a
 * thread that may wait.
 */
public final class NotCachedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public NotCachedException() {
    super("the scan needs the disk, or takes too long", null, false, false);
  }
}
