package io.cairn.replication.metadata;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The options of a member of the metadata quorum.
 *
 * @param self this node's address for the other members; the port is only for the quorum
 * @param founders the members that start the quorum: the same list on each of them, with this node
 *     in it. Empty for a node that joins an existing quorum, which waits until it is added. Ignored
 *     if the directory already has the quorum's data.
 *     <p>A founder that has lost its disk must not start as a founder again, because it would vote
 *     without remembering its earlier votes. It must be removed, join ({@link RatisMetadata#join}),
 *     and be added.
 * @param cluster name or id of the cluster; members of different clusters refuse each other
 * @param directory only for the quorum's files, on a durable disk
 * @param listenHost address to listen on, null for the host of {@code self}
 * @param timing its time limits
 * @param storage sizes of its log
 * @param tls certificates of the members, null for plain text
 */
public record RatisOptions(
    Peer self,
    List<Peer> founders,
    String cluster,
    Path directory,
    @Nullable String listenHost,
    Timing timing,
    Storage storage,
    @Nullable Tls tls) {

  public RatisOptions {
    founders = List.copyOf(founders);
    if (!founders.isEmpty() && !founders.contains(self)) {
      throw new IllegalArgumentException(
          "node " + self.nodeId() + " begins a metadata quorum that it is not a member of");
    }
  }

  /** Returns options with defaults, in plain text. */
  public static RatisOptions of(Peer self, List<Peer> founders, String cluster, Path directory) {
    return new RatisOptions(
        self, founders, cluster, directory, null, Timing.defaults(), Storage.defaults(), null);
  }

  /** Returns the options for the same member to join an existing quorum. */
  RatisOptions joining() {
    return new RatisOptions(self, List.of(), cluster, directory, listenHost, timing, storage, tls);
  }

  /** Returns the same options with the founders' current addresses. */
  RatisOptions at(Map<Integer, Peer> places) {
    List<Peer> found =
        founders.stream().map(peer -> places.getOrDefault(peer.nodeId(), peer)).toList();
    return new RatisOptions(self, found, cluster, directory, listenHost, timing, storage, tls);
  }

  RatisOptions inCluster(String value) {
    return new RatisOptions(self, founders, value, directory, listenHost, timing, storage, tls);
  }

  public RatisOptions withTls(Tls value) {
    return new RatisOptions(self, founders, cluster, directory, listenHost, timing, storage, value);
  }

  public RatisOptions withListenHost(String value) {
    return new RatisOptions(self, founders, cluster, directory, value, timing, storage, tls);
  }

  /** A member of the quorum, and the address at which it listens for the others. */
  public record Peer(int nodeId, String host, int port) {
    public Peer {
      if (nodeId <= 0 || host.isBlank() || port <= 0 || port > 65_535) {
        throw new IllegalArgumentException(
            "a member of the metadata quorum has a node id, a host and a port: "
                + nodeId
                + ", '"
                + host
                + "', "
                + port);
      }
    }
  }

  /**
   * @param electionMin shortest time without a message from the leader after which a member starts
   *     an election; the leader sends two heartbeats in that time
   * @param electionMax longest such time; a member chooses a random one in between, and waits as
   *     long for votes. A leader steps down when no majority has answered for this time.
   * @param proposalLimit time after which a proposal without an answer fails
   */
  public record Timing(Duration electionMin, Duration electionMax, Duration proposalLimit) {
    public Timing {
      if (electionMin.toMillis() < 10
          || electionMin.compareTo(electionMax) >= 0
          || proposalLimit.compareTo(electionMax) < 0) {
        throw new IllegalArgumentException(
            "the metadata quorum needs 10 ms <= election min < election max <= proposal limit: "
                + electionMin
                + ", "
                + electionMax
                + ", "
                + proposalLimit);
      }
    }

    /**
     * Returns the default timing. Ratis cannot adapt its timeouts, so their range is wide, and an
     * overloaded machine sooner or later draws one that is long enough. A failover does not wait
     * for them ({@link RatisMetadata#campaign}).
     */
    public static Timing defaults() {
      return new Timing(Duration.ofMillis(600), Duration.ofMillis(2_500), Duration.ofSeconds(5));
    }
  }

  /**
   * @param snapshotEvery number of metadata changes between two snapshots
   * @param segmentBytes size of a file of the log; whole files are deleted once a snapshot covers
   *     them
   */
  public record Storage(int snapshotEvery, int segmentBytes) {
    public Storage {
      if (snapshotEvery < 1 || segmentBytes < 1_024) {
        throw new IllegalArgumentException(
            "the metadata quorum needs a snapshot every 1 or more changes and segments of 1024"
                + " bytes or more: "
                + snapshotEvery
                + ", "
                + segmentBytes);
      }
    }

    public static Storage defaults() {
      // A restart replays the changes since the last snapshot before it has a controller. With
      // hundreds of shards, each takes a cold process tens of milliseconds.
      return new Storage(200, 1 << 20);
    }
  }

  /**
   * Certificates with which members authenticate each other.
   *
   * @param own gives the certificate of this member
   * @param trust checks the certificates of the other members
   */
  public record Tls(KeyManager own, TrustManager trust) {}
}
