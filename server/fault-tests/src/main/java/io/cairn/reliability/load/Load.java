package io.cairn.reliability.load;

import io.cairn.client.CairnClient;
import io.cairn.reliability.bed.Balancer;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Keys;
import io.cairn.rig.Waits;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The one load of a run. The {@link Pulse} and the {@link Trickle} last for the whole run, and show
 * whether the cluster serves. Each round adds its {@link Users}, whose histories show whether it
 * answers correctly.
 */
public final class Load {
  private static final int CLIENTS = 3;

  /**
   * The longest pause between two retransmissions of TCP, after which a forwarded write may still
   * arrive.
   */
  private static final int LATE_SECONDS = 120;

  private final Cluster cluster;
  private final Balancer balancer;
  private final List<CairnClient> clients;
  private final CairnClient patient;
  private final Mishaps patientFailures = new Mishaps();
  private final Ledger ledger;
  private final Ledger cold;
  private final Pulse pulse;
  private final Trickle trickle;

  /** Starts the load on a cluster that is well. */
  public Load(Cluster cluster, Balancer balancer) {
    this.cluster = cluster;
    this.balancer = balancer;
    clients =
        Stream.generate(() -> cluster.client().deadline(Duration.ofSeconds(8)).build())
            .limit(CLIENTS)
            .toList();
    patient =
        cluster.client().deadline(Duration.ofMinutes(2)).maxAttempts(Integer.MAX_VALUE).build();
    ledger = newLedger("kept/");
    cold = newLedger("");
    Ledger.Batch written =
        cold.putMany(
            patient, List.of(Keys.COLD), 20, Keys.COLD_KEYS, started -> started < Keys.COLD_KEYS);
    if (!written.failures().isEmpty()) {
      throw new IllegalStateException("the first puts fail: " + written.failures().get(0));
    }
    pulse = new Pulse(cluster, ledger);
    trickle = new Trickle(cluster, balancer);
    trickle.start();
  }

  public Ledger newLedger(String name) {
    return new Ledger(name, cluster.ids().size() == 1 ? 0 : LATE_SECONDS);
  }

  /**
   * Returns the clients of the users. A light load leaves the processors to a fault that is
   * measured. A busy one slows down too while a node starts, because under full load a JVM takes
   * several times as long for that.
   */
  public Clients clients(boolean isBusy) {
    int pauseMillis = 250 * cluster.installation().loadPauses();
    return new Clients(
        clients, () -> Waits.pauseMillis(isBusy && !cluster.hasStartingNode() ? 0 : pauseMillis));
  }

  Cluster cluster() {
    return cluster;
  }

  Balancer balancer() {
    return balancer;
  }

  /** A client that outlasts a restart of the cluster. */
  public CairnClient patient() {
    return patient;
  }

  /** The failures of the writer that uses the {@link #patient} client. */
  public Mishaps patientFailures() {
    return patientFailures;
  }

  /** The keys that stay for the whole run. */
  public Ledger ledger() {
    return ledger;
  }

  /** The keys at {@link Keys#COLD}. */
  public Ledger cold() {
    return cold;
  }

  public Pulse pulse() {
    return pulse;
  }

  public Trickle trickle() {
    return trickle;
  }
}
