package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ClusterMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest metadata known to this node, and its listeners. Because of the lock, listeners receive
 * the versions in order and from one thread at a time.
 */
final class MetadataPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataPublisher.class);

  private final List<Consumer<ClusterMetadata>> listeners = new ArrayList<>();
  private volatile ClusterMetadata current;
  private boolean closed;

  MetadataPublisher(ClusterMetadata first) {
    current = first;
  }

  ClusterMetadata current() {
    return current;
  }

  synchronized void listen(Consumer<ClusterMetadata> listener) {
    if (!closed) {
      listeners.add(listener);
      call(listener);
    }
  }

  /** Passes a newer version to the listeners. Ignores the current version and older ones. */
  synchronized void announce(ClusterMetadata metadata) {
    if (!closed && metadata.version() > current.version()) {
      current = metadata;
      listeners.forEach(this::call);
    }
  }

  /** No listener is called after this returns. */
  synchronized void close() {
    closed = true;
    listeners.clear();
  }

  private void call(Consumer<ClusterMetadata> listener) {
    try {
      listener.accept(current);
    } catch (RuntimeException e) {
      // A listener that fails must not affect the other listeners or the quorum.
      LOG.error("a listener failed on metadata version {}", current.version(), e);
    }
  }
}
