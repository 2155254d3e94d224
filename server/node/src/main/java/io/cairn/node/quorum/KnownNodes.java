package io.cairn.node.quorum;

import io.cairn.node.config.Address;
import io.cairn.node.peer.AddressBook;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Addresses of nodes that may know the metadata: first the configured ones, later those in the
 * newest metadata. They are kept in a file, because all configured nodes may have been replaced
 * when this node starts again.
 */
final class KnownNodes {

  private final CachedTextFile file;
  private final AddressBook book;
  private volatile List<String> addresses;

  KnownNodes(Path file, AddressBook book) {
    this.file = new CachedTextFile(file);
    this.book = book;
    Set<String> known = new LinkedHashSet<>(ofAll(ClusterMetadata.empty()));
    this.file.read().lines().filter(KnownNodes::isAddress).forEach(known::add);
    addresses = List.copyOf(known);
  }

  /** The file has no checksum, because a wrong address only costs one attempt. */
  private static boolean isAddress(String line) {
    try {
      String plain = Address.parse(line).toString().replace('_', 'x'); // URI refuses underscores
      URI parsed = URI.create("//" + plain);
      return plain.equals(parsed.getHost() + ":" + parsed.getPort());
    } catch (IllegalArgumentException damaged) {
      return false;
    }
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
    if (newer.nodes().isEmpty() || named.isEmpty()) {
      return;
    }
    addresses = named;
    file.keep(String.join("\n", named) + "\n");
  }

  List<String> check() {
    return file.check();
  }
}
