package io.cairn.reliability.bed;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The nodes of an {@link Installation}, each on a host of its own. They end with this process.
 * Thread-safe.
 */
public final class Cluster {
  private static final int POLL_MILLIS = 100;

  private final Equipment equipment;
  private final Hosts hosts;
  private final Router router;
  private final Disks disks;
  private final ChannelCredentials credentials;
  private final List<Member> members = new ArrayList<>();
  private final Member spare;
  private volatile int peerPort = 7401;
  private volatile int extraSeconds;

  /** Sets up hosts, disks and nodes, but starts none. */
  public Cluster(Equipment equipment) throws IOException, InterruptedException {
    this.equipment = equipment;
    Installation installation = equipment.installation();
    equipment.createLimits();
    hosts = new Hosts(equipment.hosts());
    router = new Router(hosts);
    disks = new Disks(equipment.folder());
    credentials =
        installation.hasTls() ? Certificates.newAuthority() : InsecureChannelCredentials.create();
    for (int id = 1; id <= installation.nodes(); id++) {
      Path parent =
          switch (installation.disk()) {
            case MEMORY -> Hosts.MEMORY;
            case MACHINE -> equipment.folder();
            case EXT4, XFS -> disks.add(installation.disk());
          };
      members.add(newMember(id, id, parent.resolve("data-" + id)));
    }
    int next = installation.nodes() + 1;
    spare = newMember(next, next, equipment.folder().resolve("data-" + next));
    if (installation.roundTripMillis() > 0) {
      router.delay(ids(), ids(), installation.roundTripMillis());
      router.keep();
    }
  }

  private Member newMember(int id, int host, Path data) throws IOException, InterruptedException {
    Member member = new Member(id, host, data, equipment, credentials);
    namePeers(member);
    return member;
  }

  private void namePeers(Member member) {
    if (installation().nodes() > 1) {
      List<Integer> voters = IntStream.rangeClosed(1, installation().members()).boxed().toList();
      member.configure(
          "CAIRN_CLUSTER_MEMBERS",
          list(voters, id -> id + "=" + Hosts.name(id) + ":" + peerPort + "/" + metadataPort()));
      if (!voters.contains(member.host())) {
        member.configure("CAIRN_PEER_LISTEN", Hosts.name(member.host()) + ":" + peerPort);
      }
    }
  }

  private static String list(List<Integer> ids, Function<Integer, String> text) {
    return ids.stream().map(text).collect(Collectors.joining(","));
  }

  /** Gives all nodes new ports for each other. No node may run. */
  public synchronized void movePorts() {
    peerPort = peerPort == 7401 ? 7403 : 7401;
    members.forEach(this::namePeers);
    namePeers(spare);
  }

  public int peerPort() {
    return peerPort;
  }

  public int metadataPort() {
    return peerPort + 1;
  }

  /**
   * Creates a node with the same configuration on another host. Its name still leads the other
   * nodes to the original.
   */
  public Member cloneOf(Member member, Path data) throws IOException, InterruptedException {
    Member clone = newMember(member.id(), equipment.hosts(), data);
    clone.runAtLevels(member.levels());
    return clone;
  }

  Equipment equipment() {
    return equipment;
  }

  public Installation installation() {
    return equipment.installation();
  }

  public Path folder() {
    return equipment.folder();
  }

  public Path launcher() {
    return equipment.cairn();
  }

  public Hosts hosts() {
    return hosts;
  }

  public Router router() {
    return router;
  }

  public Disks disks() {
    return disks;
  }

  public List<Member> members() {
    return List.copyOf(members);
  }

  /** Returns a further node, which has not joined the cluster. */
  public Member spare() {
    return spare;
  }

  public Member member(int id) {
    return id == spare.id() ? spare : members.get(id - 1);
  }

  public List<Integer> ids() {
    return members.stream().map(Member::id).toList();
  }

  public List<Integer> besides(int id) {
    return ids().stream().filter(other -> other != id).toList();
  }

  public void startAll() throws IOException {
    for (Member member : members) {
      member.start();
    }
  }

  /** Kills all nodes at the same time. */
  public void killAll() {
    members.parallelStream().forEach(Member::kill);
  }

  public boolean hasStartingNode() {
    return members.stream().anyMatch(Member::isStarting);
  }

  public CairnClientBuilder client() {
    return client(ids());
  }

  public CairnClientBuilder client(List<Integer> ids) {
    return CairnClient.builder().endpoints(endpoints(ids)).credentials(credentials);
  }

  private static String endpoints(List<Integer> ids) {
    return list(ids, id -> Hosts.name(id) + ":" + Member.CLIENT_PORT);
  }

  /** Returns a new connection from the client's host, on which gRPC retries nothing. */
  public ManagedChannel connect(int id) {
    return Grpc.newChannelBuilderForAddress(Hosts.name(id), Member.CLIENT_PORT, credentials)
        .disableRetry()
        .directExecutor()
        .build();
  }

  /** Returns a {@code cairn} command of the nodes' version. */
  public String[] command(Object... words) {
    String options = String.join(" ", Hosts.JAVA_OPTIONS) + " -Dcairn.levels=" + member(1).levels();
    return Stream.concat(
            Stream.of("env", "CAIRN_CDS=use", "CAIRN_JAVA_OPTS=" + options, launcher()),
            Stream.of(words))
        .map(String::valueOf)
        .toArray(String[]::new);
  }

  /** Returns a {@code cairn} command that calls this cluster. */
  public String[] call(Object... words) {
    List<Object> all = new ArrayList<>(List.of(words));
    all.add("--endpoints=" + endpoints(ids()));
    if (installation().hasTls()) {
      all.add("--tls-ca=" + Certificates.AUTHORITY);
    }
    return command(all.toArray());
  }

  /** Lengthens each later {@link #await}, while other faults may stand in its way. */
  public void extendWaitsBy(int seconds) {
    extraSeconds = seconds;
  }

  /**
   * Waits for a condition.
   *
   * @throws NotInTimeException after the limit, and at once if a node ends without a reason
   */
  public void await(String what, int limitSeconds, BooleanSupplier condition) {
    int seconds = limitSeconds + extraSeconds;
    BooleanSupplier holds =
        () -> {
          if (members.stream().anyMatch(Member::hasEndedWithoutReason)) {
            throw new NotInTimeException("a node ended during the wait for " + what);
          }
          return condition.getAsBoolean();
        };
    if (!Waits.until(Duration.ofSeconds(seconds), POLL_MILLIS, holds)) {
      throw new NotInTimeException("waited " + seconds + " s in vain for " + what);
    }
  }

  /** Leaves the stacks of all running nodes in the run's folder. */
  public void dumpThreads() {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    for (Member member : members) {
      if (member.node().isRunning()) {
        Path file = folder().resolve("node-" + member.id() + ".threads");
        Hosts.run(
            Hosts.CLIENT,
            "timeout 30 '"
                + jcmd
                + "' "
                + member.node().handle().pid()
                + " Thread.print >'"
                + file
                + "' || true");
      }
    }
  }
}
