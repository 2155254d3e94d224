package io.cairn.node.quorum;

import io.cairn.files.DurableFiles;
import io.cairn.node.peer.AddressBook;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Addresses of nodes that may know the metadata: first the configured ones, later those in the
 * newest metadata. They are kept in a file, because all configured nodes may have been replaced
 * when this node starts again.
 */
final class KnownNodes {
  private static final Logger LOG = LoggerFactory.getLogger(KnownNodes.class);

  private final Path file;
  private final AddressBook book;
  private volatile List<String> addresses;

  KnownNodes(Path file, AddressBook book) throws IOException {
    this.file = file;
    this.book = book;
    Set<String> known = new LinkedHashSet<>(ofAll(ClusterMetadata.empty()));
    if (Files.exists(file)) {
      Files.readAllLines(file).stream().filter(line -> !line.isBlank()).forEach(known::add);
    }
    addresses = List.copyOf(known);
  }

  List<String> addresses() {
    return addresses;
  }

  private List<String> ofAll(ClusterMetadata metadata) {
    return book.addresses(metadata).values().stream().flatMap(List::stream).distinct().toList();
  }

  /** Called by one thread at a time. */
  void onMetadata(ClusterMetadata newer) {
    List<String> named = ofAll(newer);
    if (newer.nodes().isEmpty() || named.isEmpty() || named.equals(addresses)) {
      return;
    }
    addresses = named;
    try {
      DurableFiles.write(file, String.join("\n", named) + "\n");
    } catch (IOException failed) {
      LOG.warn("The addresses of the other nodes cannot be kept in {}", file, failed);
    }
  }
}
