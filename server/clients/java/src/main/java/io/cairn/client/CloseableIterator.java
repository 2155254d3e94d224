package io.cairn.client;

import java.util.Iterator;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * An iterator over items that a node sends while they are read. Close it unless you read it to its
 * end; closing twice is allowed. Not thread-safe.
 *
 * <p>{@code hasNext} and {@code next} wait for the node, and throw a {@link CairnException} if the
 * scan fails for good.
 *
 * @param <T> never null
 */
public interface CloseableIterator<T> extends Iterator<T>, AutoCloseable {

  @Override
  void close();

  /** Returns the remaining items as a stream. Closing the stream closes this iterator. */
  default Stream<T> stream() {
    return StreamSupport.stream(
            Spliterators.spliteratorUnknownSize(this, Spliterator.ORDERED | Spliterator.NONNULL),
            false)
        .onClose(this::close);
  }
}
