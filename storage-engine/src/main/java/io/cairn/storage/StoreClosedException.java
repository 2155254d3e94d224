package io.cairn.storage;

/** The store was closed before or during a call. Retry on another node, or later on this node. */
public final class StoreClosedException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  public StoreClosedException(String message) {
    super(message);
  }
}
