package io.cairn.node.cluster;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.metadata.MetadataCodec;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Notices if this node has applied a metadata change differently from the other members of the
 * metadata quorum. That would be a bug in one of the Cairn versions that they run. Members exchange
 * checksums of the metadata with their heartbeats. Any thread may call it.
 */
final class MetadataDigests {
  /**
   * The number of versions whose checksums are kept, because members learn of changes at different
   * times.
   */
  private static final int KEPT = 100;

  /**
   * @param version of the metadata; 0 if there is none
   * @param crc CRC32C of the encoded metadata
   */
  record Digest(long version, int crc) {
    static final Digest NONE = new Digest(0, 0);
  }

  private final TreeMap<Long, Digest> own = new TreeMap<>();

  /** The members whose digest differed from this node's at the last version that was compared. */
  private final Set<Integer> differing = new HashSet<>();

  synchronized void onMetadata(ClusterMetadata metadata) {
    CRC32C crc = new CRC32C();
    crc.update(MetadataCodec.encode(metadata));
    own.put(metadata.version(), new Digest(metadata.version(), (int) crc.getValue()));
    if (own.size() > KEPT) {
      own.pollFirstEntry();
    }
  }

  synchronized Digest newest() {
    return own.isEmpty() ? Digest.NONE : own.lastEntry().getValue();
  }

  /**
   * Handles another member's digest.
   *
   * @param members node ids of all members, this one included
   * @return true if most members have other metadata than this node at the same version
   */
  synchronized boolean isOutvoted(int member, Digest digest, Collection<Integer> members) {
    differing.retainAll(members);
    Digest known = own.get(digest.version());
    if (known == null || !members.contains(member)) {
      return false;
    }
    if (known.equals(digest)) {
      differing.remove(member);
    } else {
      differing.add(member);
    }
    return differing.size() > members.size() / 2;
  }
}
