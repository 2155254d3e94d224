package io.cairn.storage.db;

import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** Closes native objects in the reverse order of their creation. Not thread-safe. */
public final class Closer implements AutoCloseable {
  private final Deque<AutoCloseable> owned = new ArrayDeque<>();

  /** Returns the object, which {@link #close} will close. */
  public <T extends AutoCloseable> T own(T object) {
    owned.push(object);
    return object;
  }

  /** Closes all objects, even if one of them fails. */
  @Override
  public void close() {
    @Nullable RuntimeException failure = null;
    while (!owned.isEmpty()) {
      try {
        owned.pop().close();
      } catch (Exception e) {
        failure = new StoreException(Category.FAILED, "closing a native object failed", e);
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
